package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"runtime"
	"slices"
	"sync"
	"testing"
	"weak"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

func TestEmptyLog(t *testing.T) {
	var l Log
	if l.Start() != 0 || l.End() != 0 || l.Size() != 0 || l.MemoryUsage() != 0 {
		t.Errorf("start %d, end %d, size %d, memory %d", l.Start(), l.End(), l.Size(), l.MemoryUsage())
	}
	if b, err := l.Read(0, 100); b != nil || err != nil {
		t.Errorf("read at the end: %v, %v", b, err)
	}
	for _, offset := range []int64{-1, 1, math.MinInt64, math.MaxInt64} {
		if b, err := l.Read(offset, 100); b != nil || !errors.Is(err, ErrOutOfRange) {
			t.Errorf("read at %d: %v, %v", offset, b, err)
		}
		if err := l.Trim(offset); !errors.Is(err, ErrOutOfRange) {
			t.Errorf("trim to %d: %v", offset, err)
		}
	}
	if err := l.Trim(0); err != nil {
		t.Errorf("trim to 0: %v", err)
	}
	if b := l.Batch(0); b != nil {
		t.Errorf("batch: %v", b)
	}
	if b := l.FirstBatchSince(math.MinInt64); b != nil {
		t.Errorf("at or after: %v", b)
	}
	if ts, offset, ok := l.MaxTimestamp(); ok {
		t.Errorf("max timestamp: %d at %d", ts, offset)
	}
}

func TestAppend(t *testing.T) {
	t.Run("gives each batch the offset after the last record", func(t *testing.T) {
		var l Log
		want := int64(0)
		for _, records := range []int32{1, 5, 1, 1000, math.MaxInt32, 2} {
			if got := l.Append(newBatch(records, 0, 80), 0, BatchInfo{Records: records}); got != want {
				t.Errorf("base offset %d instead of %d", got, want)
			}
			want += int64(records)
		}
		if l.End() != want || l.Start() != 0 {
			t.Errorf("log from %d to %d instead of 0 to %d", l.Start(), l.End(), want)
		}
		checkInvariants(t, &l)
	})
	t.Run("writes only base offset and leader epoch", func(t *testing.T) {
		var l Log
		appendN(&l, 1, 70000, 90)
		sent := newBatch(3, 5, 200)
		l.Append(sent, 0x01020304, BatchInfo{Records: 3, MaxTimestamp: 5})
		got := l.Batch(70001)
		if base := binary.BigEndian.Uint64(got[0:8]); base != 70000 {
			t.Errorf("base offset %d", base)
		}
		if epoch := binary.BigEndian.Uint32(got[12:16]); epoch != 0x01020304 {
			t.Errorf("leader epoch %x", epoch)
		}
		if !bytes.Equal(got[8:12], sent[8:12]) || !bytes.Equal(got[16:], sent[16:]) {
			t.Errorf("stored % x\n  sent % x", got, sent)
		}
		if !bytes.Equal(fixture.SetChecksum(slices.Clone(got)), got) {
			t.Error("the checksum is wrong")
		}
	})
	t.Run("copies the batch", func(t *testing.T) {
		var l Log
		appendN(&l, 1, 1, 90)
		sent := newBatch(3, 5, 200)
		before := slices.Clone(sent)
		l.Append(sent, 9, BatchInfo{Records: 3, MaxTimestamp: 5})
		if !bytes.Equal(sent, before) {
			t.Error("the caller's batch was changed")
		}
		clear(sent)
		if got := l.Batch(1); !bytes.Equal(got, stored(before, 1, 9)) {
			t.Error("the log changed with the caller's batch")
		}
	})
	t.Run("allocates a segment of its size for a large batch", func(t *testing.T) {
		l := Log{sizes: threePerSegment}
		appendN(&l, 1, 1, 100)
		appendN(&l, 1, 1, 5000)
		appendN(&l, 1, 1, 100)
		var got []int
		for _, p := range l.segments {
			got = append(got, cap(p.buf))
		}
		if want := []int{300, 5000, 300}; !slices.Equal(got, want) {
			t.Errorf("segments of %v instead of %v", got, want)
		}
		checkInvariants(t, &l)
	})
	t.Run("fills a segment to its last byte", func(t *testing.T) {
		l := Log{sizes: threePerSegment}
		appendN(&l, 3, 1, 100)
		if len(l.segments) != 1 {
			t.Errorf("%d segments", len(l.segments))
		}
	})
}

func TestAppendInvalidBatch(t *testing.T) {
	headless := newBatch(1, 0, 61)[:60]
	binary.BigEndian.PutUint32(headless[8:], 60-12)
	long := newBatch(1, 0, 100)
	binary.BigEndian.PutUint32(long[8:], 100-12+1)
	short := newBatch(1, 0, 100)
	binary.BigEndian.PutUint32(short[8:], 100-12-1)
	negative := newBatch(1, 0, 100)
	binary.BigEndian.PutUint32(negative[8:], math.MaxUint32)
	for name, c := range map[string]struct {
		batch   []byte
		records int32
	}{
		"empty":                                   {nil, 1},
		"less than a header":                      {headless, 1},
		"a length beyond the batch":               {long, 1},
		"a length within the batch":               {short, 1},
		"a negative length":                       {negative, 1},
		"two batches":                             {append(newBatch(1, 0, 100), newBatch(1, 0, 100)...), 1},
		"fewer records than the header has":       {newBatch(3, 0, 100), 2},
		"more records than the header has":        {newBatch(3, 0, 100), 4},
		"no records":                              {newBatch(0, 0, 100), 0},
		"a negative number of records, as header": {newBatch(-1, 0, 100), -1},
	} {
		t.Run(name, func(t *testing.T) {
			var l Log
			appendN(&l, 1, 1, 100)
			requirePanic(t, func() { l.Append(c.batch, 0, BatchInfo{Records: c.records}) })
			if l.End() != 1 || l.Size() != 100 {
				t.Errorf("end %d, size %d", l.End(), l.Size())
			}
			checkInvariants(t, &l)
		})
	}
}

func TestRead(t *testing.T) {
	// Two segments: offsets 0 to 14 in batches of 5 records, then 15 to 24.
	l := Log{sizes: threePerSegment}
	b := appendN(&l, 5, 5, 100)
	checkInvariants(t, &l)
	first, second := slices.Concat(b[0], b[1], b[2]), slices.Concat(b[3], b[4])
	for name, c := range map[string]struct {
		offset   int64
		maxBytes int
		want     []byte
	}{
		"the first batch at its first offset":            {0, 100, b[0]},
		"the first batch at an offset inside":            {2, 100, b[0]},
		"the first batch at its last offset":             {4, 100, b[0]},
		"the second batch at its first offset":           {5, 100, b[1]},
		"the third batch, which has an index entry":      {10, 100, b[2]},
		"the third batch at its last offset":             {14, 100, b[2]},
		"complete although 1 byte larger than the limit": {7, 99, b[1]},
		"complete with a limit of 1":                     {7, 1, b[1]},
		"complete with a limit of 0":                     {7, 0, b[1]},
		"complete with a negative limit":                 {7, -1, b[1]},
		"a batch and one byte of the next":               {0, 101, first[:101]},
		"a batch and half of the next":                   {0, 150, first[:150]},
		"a batch and all but one byte of the next":       {0, 199, first[:199]},
		"two batches exactly":                            {0, 200, first[:200]},
		"two batches from an offset inside":              {9, 200, first[100:]},
		"a whole segment exactly":                        {0, 300, first},
		"not into the next segment":                      {0, 301, first},
		"not into the next segment without a limit":      {0, math.MaxInt, first},
		"the last batch of a segment":                    {12, 150, b[2]},
		"the second segment at its first offset":         {15, 1000, second},
		"the second segment at its second batch":         {20, 1000, b[4]},
		"the last batch at its last offset":              {24, math.MaxInt, b[4]},
		"the second segment cut in its second batch":     {17, 120, second[:120]},
		"nothing at the end":                             {25, 1000, nil},
		"nothing at the end with a limit of 0":           {25, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := l.Read(c.offset, c.maxBytes)
			if err != nil || !bytes.Equal(got, c.want) || (got == nil) != (c.want == nil) {
				t.Errorf("%d bytes instead of %d, error %v", len(got), len(c.want), err)
			}
		})
	}
	for _, offset := range []int64{-1, 26, math.MinInt64, math.MaxInt64} {
		if got, err := l.Read(offset, 100); got != nil || !errors.Is(err, ErrOutOfRange) {
			t.Errorf("read at %d: %d bytes, error %v", offset, len(got), err)
		}
	}
}

func TestReadAll(t *testing.T) {
	for _, size := range []int{61, 99, 100, 101, 150, 299, 300, 301, 1000} {
		l := Log{sizes: segmentSizes{min: 256, doubling: 512, max: 1024, spacing: 150}}
		want := bytes.Join(appendN(&l, 100, 3, size), nil)
		checkInvariants(t, &l)
		var got []byte
		for offset := l.Start(); offset < l.End(); {
			b, err := l.Read(offset, math.MaxInt)
			if err != nil || len(b) == 0 {
				t.Fatalf("batches of %d bytes: stuck at offset %d: %v", size, offset, err)
			}
			got = append(got, b...)
			offset += int64(len(b)/size) * 3
		}
		if !bytes.Equal(got, want) {
			t.Errorf("batches of %d bytes: not what was appended", size)
		}
	}
}

func TestBatch(t *testing.T) {
	l := Log{sizes: threePerSegment}
	b := appendN(&l, 5, 5, 100)
	for offset := range l.End() {
		if got := l.Batch(offset); !bytes.Equal(got, b[offset/5]) {
			t.Errorf("offset %d: not batch %d", offset, offset/5)
		}
	}
	if err := l.Trim(7); err != nil {
		t.Fatal(err)
	}
	for _, offset := range []int64{math.MinInt64, -1, 0, 5, 6, 25, math.MaxInt64} {
		if got := l.Batch(offset); got != nil {
			t.Errorf("offset %d: %d bytes", offset, len(got))
		}
	}
	if got := l.Batch(7); !bytes.Equal(got, b[1]) {
		t.Error("offset 7, the start: not the batch that holds it")
	}
}

func TestTrim(t *testing.T) {
	const nine = 9 * 100
	for name, c := range map[string]struct {
		trims    []int64
		start    int64
		size     int64
		segments int
		err      error // of the last trim
	}{
		"to 0 changes nothing":                        {[]int64{0}, 0, nine, 3, nil},
		"inside a batch keeps the batch":              {[]int64{3}, 3, nine, 3, nil},
		"to a batch's last offset keeps the batch":    {[]int64{4}, 4, nine, 3, nil},
		"to a batch's first offset drops those below": {[]int64{5}, 5, nine - 100, 3, nil},
		"inside the last batch of a segment":          {[]int64{14}, 14, nine - 200, 3, nil},
		"to the first offset of a segment":            {[]int64{15}, 15, nine - 300, 2, nil},
		"inside the last segment":                     {[]int64{37}, 37, 200, 1, nil},
		"inside the last batch":                       {[]int64{44}, 44, 100, 1, nil},
		"to the end":                                  {[]int64{45}, 45, 0, 0, nil},
		"to the end twice":                            {[]int64{45, 45}, 45, 0, 0, nil},
		"beyond the end changes nothing":              {[]int64{46}, 0, nine, 3, ErrOutOfRange},
		"beyond the end after a trim":                 {[]int64{12, 46}, 12, nine - 200, 3, ErrOutOfRange},
		"below 0 changes nothing":                     {[]int64{-1}, 0, nine, 3, ErrOutOfRange},
		"below 0 after a trim":                        {[]int64{12, math.MinInt64}, 12, nine - 200, 3, ErrOutOfRange},
		"twice to higher offsets":                     {[]int64{12, 31}, 31, 300, 1, nil},
		"twice to the same":                           {[]int64{12, 12}, 12, nine - 200, 3, nil},
		"back does not lower the start":               {[]int64{31, 12}, 31, 300, 1, nil},
		"back to 0 does not lower the start":          {[]int64{31, 0}, 31, 300, 1, nil},
		"back from the end":                           {[]int64{45, 12}, 45, 0, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			l := Log{sizes: threePerSegment}
			b := appendN(&l, 9, 5, 100)
			var err error
			for _, offset := range c.trims {
				err = l.Trim(offset)
			}
			if !errors.Is(err, c.err) || l.Start() != c.start || l.End() != 45 || l.Size() != c.size || len(l.segments) != c.segments {
				t.Errorf("start %d, end %d, size %d, %d segments, error %v", l.Start(), l.End(), l.Size(), len(l.segments), err)
			}
			checkInvariants(t, &l)
			if _, err := l.Read(l.Start()-1, 100); !errors.Is(err, ErrOutOfRange) {
				t.Errorf("read below the start: %v", err)
			}
			var want []byte
			if l.Start() < 45 {
				want = b[l.Start()/5]
			}
			if got, err := l.Read(l.Start(), 0); err != nil || !bytes.Equal(got, want) {
				t.Errorf("read at the start: %d bytes instead of %d, error %v", len(got), len(want), err)
			}
		})
	}
}

func TestTrimThenAppend(t *testing.T) {
	for _, offset := range []int64{3, 5, 15, 37, 45} {
		l := Log{sizes: threePerSegment}
		appendN(&l, 9, 5, 100)
		if err := l.Trim(offset); err != nil {
			t.Fatal(err)
		}
		size := l.Size()
		want := appendN(&l, 4, 5, 100)
		checkInvariants(t, &l)
		if l.Start() != offset || l.End() != 65 || l.Size() != size+400 {
			t.Errorf("trimmed to %d: start %d, end %d, size %d", offset, l.Start(), l.End(), l.Size())
		}
		for i, w := range want {
			if got := l.Batch(45 + 5*int64(i)); !bytes.Equal(got, w) {
				t.Errorf("trimmed to %d: batch %d after it is not what was appended", offset, i)
			}
		}
	}
}

func TestTrimFreesMemory(t *testing.T) {
	l := Log{sizes: threePerSegment}
	appendN(&l, 9, 5, 100)
	var segments []weak.Pointer[byte]
	for _, p := range l.segments {
		segments = append(segments, weak.Make(&p.buf[0]))
	}
	memoryUsage := l.MemoryUsage()
	if err := l.Trim(32); err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	for i, kept := range []bool{false, false, true} {
		if got := segments[i].Value() != nil; got != kept {
			t.Errorf("segment %d is in memory: %t", i, got)
		}
	}
	if want := memoryUsage - 2*(300+3*24); l.MemoryUsage() != want {
		t.Errorf("memory usage %d, want %d", l.MemoryUsage(), want)
	}
	if err := l.Trim(45); err != nil {
		t.Fatal(err)
	}
	if l.MemoryUsage() != 0 {
		t.Errorf("memory usage %d of an empty log", l.MemoryUsage())
	}
	runtime.KeepAlive(&l)
}

func TestReadUnchanged(t *testing.T) {
	l := Log{sizes: threePerSegment}
	appendN(&l, 2, 5, 100)
	var read, before [][]byte
	readBatches := func() {
		for offset := l.Start(); offset < l.End(); offset += 5 {
			b, err := l.Read(offset, 150)
			if err != nil {
				t.Fatal(err)
			}
			for _, got := range [][]byte{b, l.Batch(offset), l.FirstBatchSince(1000 + offset)} {
				read, before = append(read, got), append(before, slices.Clone(got))
			}
		}
	}
	readBatches()
	for range 5 {
		appendN(&l, 4, 5, 100)
		readBatches()
		if err := l.Trim(l.End() - 12); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Trim(l.End()); err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	appendN(&l, 30, 5, 100)
	for i := range read {
		if !bytes.Equal(read[i], before[i]) {
			t.Errorf("what was read %dth has changed", i)
		}
	}
}

func TestReadCapacity(t *testing.T) {
	l := Log{sizes: threePerSegment}
	b := appendN(&l, 2, 5, 100)
	read, err := l.Read(0, 100)
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range [][]byte{read, l.Batch(0), l.FirstBatchSince(0)} {
		_ = append(got, make([]byte, 100)...)
	}
	if got := l.Batch(5); !bytes.Equal(got, b[1]) {
		t.Error("the second batch was overwritten")
	}
}

// The race detector checks that the caller may use the bytes without a lock.
func TestReadWithoutLock(t *testing.T) {
	l := Log{sizes: segmentSizes{min: 1 << 20, doubling: 1 << 20, max: 1 << 20, spacing: 4096}}
	appendN(&l, 2, 5, 100)
	read, err := l.Read(0, 1000)
	if err != nil {
		t.Fatal(err)
	}
	want := slices.Clone(read)
	var wg sync.WaitGroup
	wg.Go(func() {
		for range 1000 {
			if !bytes.Equal(read, want) {
				t.Error("what was read has changed")
				return
			}
		}
	})
	appendN(&l, 1000, 5, 100)
	if err := l.Trim(l.End()); err != nil {
		t.Error(err)
	}
	wg.Wait()
}

// requirePanic calls f, which must panic.
func requirePanic(t *testing.T, f func()) {
	t.Helper()
	defer func() {
		if recover() == nil {
			t.Fatal("no panic")
		}
	}()
	f()
}
