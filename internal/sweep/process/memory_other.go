//go:build !linux

package process

import "math"

func addressSpace() uint64 { return math.MaxUint64 }
