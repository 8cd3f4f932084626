//go:build !linux

package wire

func prefault([]byte) {}
