package result

import "github.com/fencepostmq/fencepost/internal/sweep/judge"

// Breaking returns a wrong problem as the gate counts it without excuses.
func Breaking(p judge.Problem) Problem {
	p.IsWrong = true
	return Problem{Problem: p, Breaks: true}
}

// Regate passes the problems of a cell through the gate again, with other excuses.
func (c *CellResult) Regate(excused Policy) {
	var found []judge.Problem
	for _, p := range c.Problems {
		p.IsWrong = p.IsWrong || p.Breaks // a saved report has only the second
		found = append(found, p.Problem)
	}
	c.Problems = nil
	c.conclude(found, excused)
}
