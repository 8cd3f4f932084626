package cell

import "cmp"

// withDeprecated returns the cell with each deprecated field equal to its successor, whichever of the two was set.
func (c Cell) withDeprecated() Cell {
	c.Phase, c.Fault, c.Rule = cmp.Or(c.Phase, c.Place), cmp.Or(c.Fault, c.Trouble), cmp.Or(c.Rule, c.Sentence)
	c.Place, c.Trouble, c.Sentence = c.Phase, c.Fault, c.Rule
	return c
}
