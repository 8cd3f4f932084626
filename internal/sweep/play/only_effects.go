package play

// OnlyEffects starts no program, and reads the outputs that a run begins with.
var OnlyEffects = surveying(func(p *Player) { p.Rec.Outputs = p.lookNow() })
