package main

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/spf13/cobra"
)

func newVerdict() *cobra.Command {
	var c client
	var wait time.Duration
	var final, ordered, strict bool
	var expect string
	var records, ignore []string
	cmd := &cobra.Command{
		Use:   "verdict [TOPIC...]",
		Short: "Ask whether every record was written exactly once",
		Long: `Ask a running broker whether every record was written exactly once.

Exit codes:
  0  PASSED
  1  FAILED: damage is proved, or --final finds no records or an unfired rule
  3  UNDECIDED: a doubt may hide damage, or a client may still retry`,
		RunE: func(cmd *cobra.Command, args []string) error {
			query := url.Values{"topic": args, "records": records, "ignore": ignore}
			if expect != "" {
				query.Set("expect", expect)
			}
			if wait > 0 {
				query.Set("wait", wait.String())
			}
			if final {
				query.Set("final", "true")
			}
			if strict {
				query.Set("strict", "true")
			}
			if ordered {
				query.Set("ordered", "true")
			}
			v, err := printResponse(cmd, &c, http.MethodGet, "/verdict?"+query.Encode(), nil, verdictText)
			if err != nil {
				return err
			}
			return exitCodeOf(v.Result).asError()
		},
	}
	c.register(cmd)
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.DurationVar(&wait, "wait", 0, "wait this long for retries")
	flags.BoolVar(&final, "final", false, "all clients have ended, so expect no retries")
	flags.StringArrayVar(&records, "records", nil, "`TOPIC=N`: expect N records in a topic; repeatable")
	flags.StringVar(&expect, "expect", "", "`PROMISE`: exactly-once or at-least-once (default: the broker's)")
	flags.StringArrayVar(&ignore, "ignore", nil, "`PATTERN`: do not judge these topics, or client=ID; repeatable")
	flags.BoolVar(&strict, "strict", false, "fail for every doubt, and for a probable duplicate")
	flags.BoolVar(&ordered, "ordered", false, "fail if records are out of order")
	return cmd
}

// verdictText also says where the flags go that decide a doubt, and that this command lacks. The result stays in the last line.
func verdictText(v web.Verdict) string {
	lastLine := strings.LastIndex(strings.TrimSuffix(v.Text, "\n"), "\n") + 1
	report, result := v.Text[:lastLine], v.Text[lastLine:]
	if v.Needs.Identity {
		report += "note: --identity is a flag of the broker: start the broker with it, and run the clients again\n"
	}
	if v.Needs.Effects {
		report += "note: --input and --effects are flags of a run that starts the program: fencepost --input TOPIC=FILE --effects COMMAND -- PROGRAM\n"
	}
	return report + result
}
