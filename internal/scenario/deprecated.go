package scenario

import "github.com/goccy/go-yaml/ast"

// unknownProducer reads the value of the key unknown-producer. Its error does not offer "refuse", the old name of RejectUnknown.
func (d *decoder) unknownProducer(n ast.Node) string {
	if text, _ := scalar(n); text == "refuse" {
		return RejectUnknown
	}
	return d.oneOf(n, RejectUnknown, AcceptUnknown)
}
