//go:build !linux

package process

// A Load tells whether the machine has room for another start. Only Linux knows that.
type Load struct{}

// IsCrowded reports false.
func (*Load) IsCrowded() bool { return false }
