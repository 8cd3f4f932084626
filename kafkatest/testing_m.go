package kafkatest

import "reflect"

// This file reaches into testing.M, which has no API for what a suite needs. If a release of Go renames a field, damage fails the
// package in place of its test. The package does not import testing, because the command is built on it.

// maxWrappers is how deep a *testing.M may be in the argument of RunSuite, which may wrap it for goleak or the like.
const maxWrappers = 3

// fieldOfM returns a field of the testing.M in a value, so that it can be set. It returns the zero Value if there is none.
func fieldOfM(value reflect.Value, name string, wrappers int) reflect.Value {
	for value.Kind() == reflect.Pointer || value.Kind() == reflect.Interface {
		value = value.Elem()
	}
	if value.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	if value.Type().String() == "testing.M" {
		field := value.FieldByName(name)
		if !field.CanAddr() {
			return reflect.Value{}
		}
		return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
	}
	for i := 0; i < value.NumField() && wrappers < maxWrappers; i++ {
		if field := fieldOfM(value.Field(i), name, wrappers+1); field.IsValid() {
			return field
		}
	}
	return reflect.Value{}
}

// setExitCode lets the run fail also if TestMain returns without os.Exit, as it may after m.Run. The main function that go test
// generates then exits with this field of testing.M.
func setExitCode(m any, code int) {
	if field := fieldOfM(reflect.ValueOf(m), "exitCode", 0); field.CanInt() {
		field.SetInt(int64(code))
	}
}

// watchTests lets each top-level test call beginTest first, until undo is called. So a broker without a testing.T can fail its test.
func watchTests(m any) (undo func()) {
	tests := fieldOfM(reflect.ValueOf(m), "tests", 0)
	if tests.Kind() != reflect.Slice {
		return func() {}
	}
	original := reflect.ValueOf(tests.Interface())
	tests.Set(reflect.AppendSlice(reflect.Zero(tests.Type()), original))
	for i := range tests.Len() {
		test := original.Index(i).FieldByName("F") // of testing.InternalTest, which is exported
		tests.Index(i).FieldByName("F").Set(reflect.MakeFunc(test.Type(), func(args []reflect.Value) []reflect.Value {
			if t, ok := args[0].Interface().(failable); ok {
				beginTest(t)
			}
			return test.Call(args)
		}))
	}
	return func() { tests.Set(original) }
}
