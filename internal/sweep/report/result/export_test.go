package result

func (c *CellResult) Conclude(excused Excuses) { c.conclude(excused) }
