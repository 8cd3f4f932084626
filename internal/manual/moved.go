package manual

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"
)

// moved has the pages and sections that earlier releases name in their messages and reports, each with its successor.
// A section without an entry has the successor of its page.
var moved = map[string]string{
	"databases#mysql-in-docker":                    "database-copies#mysql-in-docker",
	"databases#when-redis-gets-no-copy":            "database-copies#when-redis-gets-no-copy",
	"services":                                     "program",
	"services#cells":                               "cells#records",
	"services#outcomes":                            "outcomes#outcomes",
	"services#untested-parts":                      "reports#untested-parts",
	"services#notes":                               "reports#notes",
	"services#what-is-compared":                    "outcomes#records",
	"services#the-process":                         "cells#records",
	"services#a-single-run":                        "program#a-single-run",
	"services#limits":                              "program#limits",
	"applications":                                 "program#requests",
	"applications#2-name-the-processes":            "program#processes",
	"applications#what-is-right":                   "outcomes#requests",
	"applications#responses":                       "outcomes#responses",
	"applications#retries":                         "outcomes#retries",
	"applications#the-cells":                       "cells#requests",
	"applications#several-operations-at-one-path":  "cells#requests",
	"applications#two-requests-at-once":            "cells#two-requests-at-once",
	"applications#when-a-run-is-over":              "speed#waiting",
	"judging":                                      "outcomes",
	"judging#the-runs-without-faults":              "outcomes#records",
	"judging#committed":                            "outcomes#records",
	"judging#when-a-run-ends":                      "speed#waiting",
	"judging#writes-without-input":                 "outcomes#writes-without-input",
	"judging#lost-or-undecided":                    "outcomes#outcomes",
	"judging#excuses":                              "outcomes#fields",
	"judging#fields":                               "outcomes#fields",
	"judging#dead-letters":                         "outcomes#dead-letters",
	"judging#retry-topics":                         "cells#calls",
	"judging#given-up":                             "outcomes#given-up",
	"judging#several-inputs":                       "program#records",
	"dependencies":                                 "program#databases-and-apis",
	"dependencies#cells":                           "cells#calls",
	"dependencies#postgresql":                      "databases#postgresql",
	"dependencies#the-url":                         "databases#postgresql",
	"dependencies#what-counts-as-a-write":          "databases#postgresql",
	"dependencies#what-is-compared":                "outcomes#tables",
	"dependencies#outside-the-clone":               "real-data#outside-the-copy",
	"dependencies#past-the-proxy":                  "real-data#past-the-proxy",
	"dependencies#http":                            "program#http",
	"dependencies#an-error-of-your-own":            "cells#an-error-of-your-own",
	"running":                                      "reports",
	"running#select-and-allow-cells":               "cells#select-and-allow-cells",
	"running#speed":                                "speed",
	"running#cheaper-starts":                       "speed#cheaper-starts",
	"running#reports":                              "reports#formats",
	"running#another-kafka":                        "reports#another-kafka",
	"fixing":                                       "reports#findings",
	"fixing#compare-with-an-earlier-sweep":         "reports#compare-with-an-earlier-sweep",
	"fixing#a-bug-that-comes-and-goes":             "cells#select-and-allow-cells",
	"fixing#check-a-set-up":                        "cells#select-and-allow-cells",
	"sweep":                                        "cells#a-program-that-ends",
	"sweep#the-outcomes":                           "outcomes#outcomes",
	"databases#the-form-of-the-url":                "database-copies#the-form-of-the-url",
	"databases#functions-that-write":               "database-copies#functions-that-write",
	"databases#what-a-copy-of-mysql-has":           "database-copies#what-a-copy-of-mysql-has",
	"databases#settings-of-mysql-drivers":          "database-copies#settings-of-mysql-drivers",
	"databases#the-real-name-in-your-settings":     "database-copies#the-real-name-in-your-settings",
	"databases#other-results-than-on-postgresql":   "database-copies#other-results-than-on-postgresql",
	"databases#mongodb":                            "database-copies#mongodb",
	"databases#a-shared-redis":                     "database-copies#a-shared-redis",
	"databases#clickhouse":                         "database-copies#clickhouse",
	"databases#mysql-with-your-own-commands":       "database-copies#mysql-with-your-own-commands",
	"databases#how-the-sweep-notices":              "real-data#how-the-sweep-notices",
	"databases#outside-a-copy-of-postgresql":       "database-copies#outside-a-copy-of-postgresql",
	"databases#outside-a-copy-of-mysql-or-mariadb": "database-copies#outside-a-copy-of-mysql-or-mariadb",
	"databases#replication-slots":                  "database-copies#replication-slots",
	"databases#limits-of-the-proxy-for-mysql":      "database-copies#limits",
	"performance":                                  "speed",
	"performance#the-broker":                       "speed#the-broker",
	"performance#in-front-of-a-real-cluster":       "speed#the-broker",
	"performance#the-start-of-a-broker":            "speed#the-broker",
	"readme#recipes":                               "recipes",
	"readme#start":                                 "README#first-steps",
	"handlers#what-sets-a-kind-apart":              "handlers#check-the-kinds",
	"handlers#the-cells-of-a-kind":                 "handlers#check-the-kinds",
	"how-a-sweep-works#a-green-report":             "reports",
	"how-a-sweep-works#a-red-report":               "reports#findings",
	"how-a-sweep-works#the-report-as-a-web-page":   "reports#formats",
	"reliability#applications":                     "reliability#how-often-the-sweep-is-wrong",
	"schemas#protobuf-files-with-several-messages": "schemas#schemas-of-topics",
	"speed#at-the-start":                           "speed#waiting",
	"speed#for-the-work":                           "speed#waiting",
	"speed#after-a-kill":                           "speed#waiting",
	"speed#at-the-end-of-a-run":                    "speed#waiting",
	"recipes#a-faster-jvm":                         "speed#cheaper-starts",
	"upgrading#an-old-cell-breaks":                 "upgrading",
	"upgrading#processes-and-their-environment":    "upgrading",
	"upgrading#dependencies":                       "upgrading",
	"upgrading#input-and-schemas":                  "upgrading",
	"upgrading#the-verdict":                        "upgrading",

	"databases#when-your-real-data-is-written":              "real-data",
	"databases#the-warning-about-real-data":                 "real-data#the-warning-about-real-data",
	"databases#without-a-copy":                              "real-data#without-a-copy",
	"databases#past-the-proxy":                              "real-data#past-the-proxy",
	"databases#outside-the-copy":                            "real-data#outside-the-copy",
	"databases#foreign-tables":                              "real-data#foreign-tables",
	"databases#let-the-server-protect-your-data":            "real-data#let-the-server-protect-your-data",
	"database-copies#past-the-proxy":                        "real-data#past-the-proxy",
	"database-copies#how-the-sweep-notices":                 "real-data#how-the-sweep-notices",
	"database-copies#a-role-that-cannot-reach-the-original": "real-data#a-role-that-cannot-reach-the-original",

	"cells#several-records-at-once":        "cells#several-records-or-items",
	"cells#the-last-write-of-a-record":     "cells#several-records-or-items",
	"reports#runs-that-look-for-the-cause": "reports#findings",

	"bugs#in-released-libraries": "released",

	"released#bytewax": "released#bytewax-pathway-and-goka",
	"released#pathway": "released#bytewax-pathway-and-goka",
	"released#goka":    "released#bytewax-pathway-and-goka",

	"upgrading#from-25afa72b": "upgrading",
	"upgrading#from-a55a8d77": "upgrading",
	"upgrading#from-ff3e6cdc": "upgrading",
	"upgrading#from-683f3c3e": "upgrading",
	"upgrading#from-8a709509": "upgrading",
	"upgrading#from-d1eadb1f": "upgrading",
	"upgrading#from-3e799446": "upgrading",
	"upgrading#from-d36e6622": "upgrading",
	"upgrading#from-1353ab7":  "upgrading",

	"tools":                       "apis#admin-tools",
	"embedding":                   "http#tests-in-any-language",
	"embedding#start":             "http#start-the-broker",
	"embedding#before-each-test":  "http#before-each-test",
	"embedding#after-each-test":   "http#after-each-test",
	"embedding#under-a-sweep":     "http#under-a-sweep",
	"embedding#a-sweep-in-a-test": "http#a-sweep-in-a-test",
}

// outside has the pages of earlier releases whose text is no longer in the binary, each with what is printed in its place.
var outside = map[string]string{
	"releasing": "# Releasing\n\nThe steps of a release are in " + repositoryURL + "RELEASING.md\n",
}

// successor returns the reference that replaces a page or a section, and reports whether there is one.
func successor(name, anchor string) (string, bool) {
	page := typedName(name)
	next := cmp.Or(moved[page+"#"+strings.ToLower(anchor)], moved[page])
	return next, next != ""
}

// released has one line for each page: its name, and then the sections that earlier releases had.
// Before you drop a section that is not listed, add it.
//
//go:embed released.txt
var released string

// wasReleased reports whether a page had a section in an earlier release. That tells a dropped section from a misspelt one.
func wasReleased(page, anchor string) bool {
	for line := range strings.Lines(released) {
		if name, sections, _ := strings.Cut(line, " "); name == page {
			return slices.Contains(strings.Fields(sections), anchor)
		}
	}
	return false
}
