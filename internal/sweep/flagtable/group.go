package flagtable

// A Group is a section of the flags in --help. Its value is the heading.
type Group string

// The groups. No row has Common, because each command moves its own flags there.
const (
	Common       Group = "Most used"
	Records      Group = "Records as input"
	Requests     Group = "Requests as input"
	Program      Group = "The program"
	Dependencies Group = "Databases and APIs"
	Cells        Group = "The faults"
	Outcomes     Group = "What is right"
	Reports      Group = "The report"
	Speed        Group = "Speed and waiting"
	Broker       Group = "The broker"
	Serving      Group = "Serving and logs"
)

// Groups lists the groups in the order of the help text, each with the command that prints its part of the manual.
var Groups = []struct {
	Group  Group
	Manual string
}{
	{Common, ""},
	{Records, "fencepost docs program#records"},
	{Requests, "fencepost docs program#requests"},
	{Program, "fencepost docs program"},
	{Dependencies, "fencepost docs program#databases-and-apis"},
	{Cells, "fencepost docs cells"},
	{Outcomes, "fencepost docs cells#what-is-compared"},
	{Reports, "fencepost docs reports"},
	{Speed, "fencepost docs program#speed"},
	{Broker, ""},
	{Serving, ""},
}
