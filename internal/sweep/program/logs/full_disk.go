package logs

import "github.com/fencepostmq/fencepost/internal/text"

var fullDisk = text.Regexp(`(?i)no space left on device|dis[ck] quota exceeded|database or disk is full`)

// SaysDiskIsFull reports whether a text has the error of the system for a full disk, or that of SQLite.
func SaysDiskIsFull(s string) bool { return fullDisk().MatchString(s) }
