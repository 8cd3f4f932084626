package stage

import (
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// This file turns the tables of a server into outputs.

func (p *Proxy) sinkOf(t dependency.Table) (sink string, columns []compare.Column, rows []compare.Record) {
	_, isTarget := p.serialTargets[t.Name]
	t.Name = p.prefix + t.Name
	columns, rows = p.rowsOf(t)
	if p.isOrdered || isTarget {
		setSerials(t, rows)
	}
	return compare.TableSink.Named(t.Name), columns, rows
}

func (p *Proxy) columnOf(c dependency.Column) compare.Column {
	column := compare.Column{Name: c.Name, Numeric: c.Numeric, Integer: c.Integer, Generated: c.Generated, Key: c.Key, Primary: c.Primary}
	if to := c.References; to.Table != "" {
		column.References = compare.Target{Sink: compare.TableSink.Named(p.prefix + to.Table), Column: to.Column, IsSerial: p.serialTargets[to.Table] == to.Column}
	}
	return column
}

// rowsOf leaves out the columns that the user ignores, and generated ones that are no key.
func (p *Proxy) rowsOf(t dependency.Table) (columns []compare.Column, rows []compare.Record) {
	isLeftOut := func(c dependency.Column) bool { return c.Generated && !c.Key || p.ignores(t.Name+"."+c.Name) }
	hasKey := !slices.ContainsFunc(t.Columns, func(c dependency.Column) bool { return c.Key && isLeftOut(c) })
	var kept []int
	for i, c := range t.Columns {
		if !isLeftOut(c) {
			kept = append(kept, i)
			c.Key = c.Key && hasKey
			columns = append(columns, p.columnOf(c))
		}
	}
	rows = make([]compare.Record, len(t.Rows))
	for j, row := range t.Rows {
		cells := make([]readback.Header, len(kept))
		for n, i := range kept {
			cells[n].Key = t.Columns[i].Name
			if row[i] != nil {
				cells[n].Value = []byte(*row[i])
			}
		}
		rows[j].Headers = cells
	}
	return columns, rows
}

// setSerials gives each row the value of its serial column as the offset, if the table has such a column.
func setSerials(t dependency.Table, rows []compare.Record) {
	serial := slices.IndexFunc(t.Columns, isSerial)
	if serial < 0 {
		return
	}
	for i, row := range t.Rows {
		if row[serial] != nil {
			rows[i].Offset, _ = strconv.ParseInt(*row[serial], 10, 64)
		}
	}
}

func isSerial(c dependency.Column) bool { return c.Generated && c.Integer }

// serialTargets returns the serial column of each table that a foreign key points to.
func serialTargets(tables []dependency.Table) map[string]string {
	isTarget := map[string]bool{}
	for _, t := range tables {
		for _, c := range t.Columns {
			isTarget[c.References.Table] = true
		}
	}
	serials := map[string]string{}
	for _, t := range tables {
		if i := slices.IndexFunc(t.Columns, isSerial); i >= 0 && isTarget[t.Name] {
			serials[t.Name] = t.Columns[i].Name
		}
	}
	return serials
}
