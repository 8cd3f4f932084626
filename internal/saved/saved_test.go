package saved_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/datadir"
	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"pgregory.net/rapid"
)

// TestFormat1 in package broker checks what the folders in testdata mean. A field that none of them has could be renamed unnoticed.
func TestFoldersHaveEveryField(t *testing.T) {
	folders, err := filepath.Glob("testdata/format*")
	if err != nil {
		t.Fatal(err)
	}
	isSet := map[string]bool{}
	noteFields(reflect.ValueOf(saved.Change{}), isSet)
	for _, folder := range folders {
		path := t.TempDir()
		if err := os.CopyFS(path, os.DirFS(folder)); err != nil {
			t.Fatal(err)
		}
		d, err := datadir.Open(path, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		err = d.Replay(func(entry []byte) error {
			if _, _, ok := saved.CutBatch(entry); ok {
				return nil
			}
			c, err := saved.DecodeChange(entry)
			noteFields(reflect.ValueOf(c), isSet)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for field, ok := range isSet {
		if !ok {
			t.Errorf("no folder has %s: add one with -save-folder of a test like TestFormat2", field)
		}
	}
}

// noteFields adds the fields within v. A field without omitempty always counts as set, because it is always written.
func noteFields(v reflect.Value, isSet map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		noteFields(v.Elem(), isSet)
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			noteFields(element, isSet)
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			name := v.Type().Name() + "." + f.Name
			isSet[name] = isSet[name] || !value.IsZero() || !strings.Contains(f.Tag.Get("json"), ",omit")
			noteFields(value, isSet)
		}
	}
}

func TestTextKeepsItsBytes(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		text := saved.Text(rapid.OneOf(rapid.String(), rapid.Map(rapid.SliceOf(rapid.Byte()), func(b []byte) string { return string(b) })).Draw(t, "text"))
		c, err := saved.DecodeChange(saved.Change{Share: &saved.Share{Group: text}}.Encode())
		if err != nil || c.Share.Group != text {
			t.Fatalf("got %+v, error %v", c.Share, err)
		}
	})
}
