//go:build !unix

package workdir

import "errors"

// Without symbolic links for every user, a project gets no copy.

type stamp struct{}

func stampOf(string) (stamp, error) { return stamp{}, errors.ErrUnsupported }
