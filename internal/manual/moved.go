package manual

import (
	"cmp"
	"strings"
)

// moved has the pages and sections that earlier releases name in their messages and reports, each with its successor.
// A section without an entry has the successor of its page.
var moved = map[string]string{
	"services":                                    "program",
	"services#cells":                              "cells#records",
	"services#outcomes":                           "outcomes#outcomes",
	"services#untested-parts":                     "reports#untested-parts",
	"services#notes":                              "reports#notes",
	"services#what-is-compared":                   "outcomes#records",
	"services#the-process":                        "cells#records",
	"services#a-single-run":                       "program#a-single-run",
	"services#limits":                             "program#limits",
	"applications":                                "program#requests",
	"applications#2-name-the-processes":           "program#processes",
	"applications#what-is-right":                  "outcomes#requests",
	"applications#responses":                      "outcomes#responses",
	"applications#retries":                        "outcomes#retries",
	"applications#the-cells":                      "cells#requests",
	"applications#several-operations-at-one-path": "cells#requests",
	"applications#two-requests-at-once":           "cells#two-requests-at-once",
	"applications#when-a-run-is-over":             "speed#waiting",
	"judging":                                     "outcomes",
	"judging#the-runs-without-faults":             "outcomes#records",
	"judging#committed":                           "outcomes#records",
	"judging#when-a-run-ends":                     "speed#waiting",
	"judging#writes-without-input":                "outcomes#writes-without-input",
	"judging#lost-or-undecided":                   "outcomes#outcomes",
	"judging#excuses":                             "outcomes#fields",
	"judging#fields":                              "outcomes#fields",
	"judging#dead-letters":                        "outcomes#dead-letters",
	"judging#retry-topics":                        "cells#calls",
	"judging#given-up":                            "outcomes#given-up",
	"judging#several-inputs":                      "program#records",
	"dependencies":                                "program#databases-and-apis",
	"dependencies#cells":                          "cells#calls",
	"dependencies#postgresql":                     "databases#postgresql",
	"dependencies#the-url":                        "databases#postgresql",
	"dependencies#what-counts-as-a-write":         "databases#postgresql",
	"dependencies#what-is-compared":               "outcomes#tables",
	"dependencies#outside-the-clone":              "databases#outside-the-copy",
	"dependencies#past-the-proxy":                 "databases#past-the-proxy",
	"dependencies#http":                           "program#http",
	"dependencies#an-error-of-your-own":           "cells#an-error-of-your-own",
	"running":                                     "reports",
	"running#select-and-allow-cells":              "cells#select-and-allow-cells",
	"running#speed":                               "speed",
	"running#cheaper-starts":                      "speed#cheaper-starts",
	"running#reports":                             "reports#formats",
	"running#another-kafka":                       "reports#another-kafka",
	"fixing":                                      "reports#findings",
	"fixing#compare-with-an-earlier-sweep":        "reports#compare-with-an-earlier-sweep",
	"fixing#a-bug-that-comes-and-goes":            "cells#select-and-allow-cells",
	"fixing#check-a-set-up":                       "cells#select-and-allow-cells",
	"sweep":                                       "cells#a-program-that-ends",
	"sweep#the-outcomes":                          "outcomes#outcomes",
	"recipes#a-faster-jvm":                        "speed#cheaper-starts",
	"upgrading#an-old-cell-breaks":                "upgrading",
	"upgrading#processes-and-their-environment":   "upgrading",
	"upgrading#dependencies":                      "upgrading",
	"upgrading#input-and-schemas":                 "upgrading",
	"upgrading#the-verdict":                       "upgrading",
}

// outside has the pages of earlier releases whose text is no longer in the binary, each with what is printed in its place.
var outside = map[string]string{
	"releasing": "# Releasing\n\nThe steps of a release are in " + repositoryURL + "CONTRIBUTING.md#releasing\n",
}

// successor returns the reference that replaces a page or a section, and reports whether there is one.
func successor(name, anchor string) (string, bool) {
	page := typedName(name)
	next := cmp.Or(moved[page+"#"+strings.ToLower(anchor)], moved[page])
	return next, next != ""
}
