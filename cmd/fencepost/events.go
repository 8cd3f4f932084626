package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
	"golang.org/x/term"
)

func newEvents() *cobra.Command {
	var c client
	var follow, faultsOnly bool
	var topic, clientID string
	var limit int
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Print each received batch with its result",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			query := url.Values{"follow": {strconv.FormatBool(follow)}, "topic": {topic}, "client": {clientID}, "faults-only": {strconv.FormatBool(faultsOnly)}}
			if cmd.Flags().Changed("limit") {
				query.Set("limit", strconv.Itoa(limit))
			}
			if follow {
				return c.followEvents(cmd, "/events?"+query.Encode())
			}
			return c.listEvents(cmd, "/events?"+query.Encode())
		},
	}
	c.register(cmd)
	flags := cmd.Flags()
	flags.BoolVarP(&follow, "follow", "f", false, "wait for new events until interrupted")
	flags.StringVar(&topic, "topic", "", "print only batches for the topic `NAME`")
	flags.StringVar(&clientID, "client", "", "print only events of the client `ID`")
	flags.BoolVar(&faultsOnly, "faults-only", false, "print only events with a fault")
	flags.IntVarP(&limit, "limit", "n", 0, "print only the newest `N` events")
	flags.Lookup("limit").DefValue = "0" // hides the default
	return cmd
}

func (c *client) listEvents(cmd *cobra.Command, path string) error {
	raw, err := c.read(cmd.Context(), http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	var events []kafkatest.Event
	if err := json.Unmarshal(raw, &events); err != nil {
		return err
	}
	for _, e := range events {
		if err := c.printLine(cmd.OutOrStdout(), e, wrapEvent); err != nil {
			return err
		}
	}
	return nil
}

// printLine prints a value as a line of text or JSON. fit adapts the text to the width of a terminal.
func (c *client) printLine(w io.Writer, v fmt.Stringer, fit func(line string, width int) string) error {
	if c.output == outputJSON {
		e := json.NewEncoder(text.JSONWriter{Writer: w})
		e.SetEscapeHTML(false)
		return e.Encode(v)
	}
	_, err := fmt.Fprintln(w, fit(text.Printable(v.String()), columns(w)))
	return err
}

// columns returns the width of the terminal, and 0 if w is not one.
func columns(w io.Writer) int {
	f, ok := w.(*os.File)
	if !ok {
		return 0
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// fitWidth cuts a line that is longer than width; 0 for no limit.
func fitWidth(line string, width int) string {
	if width == 0 || utf8.RuneCountInString(line) <= width {
		return line
	}
	start, _ := text.CutEnd(line, width-1)
	return start + "…"
}

// wrapEvent breaks the line of an event, which ends with its result. Only the number of the event is not indented.
func wrapEvent(line string, width int) string {
	number, rest, _ := strings.Cut(line, " ")
	return strings.Join(text.Wrap(number+" ", rest, width), "\n")
}

// maxEventSize is the longest line that followEvents reads, in bytes.
const maxEventSize = 1 << 20

// followEvents prints server-sent events until the user interrupts it or the broker stops.
func (c *client) followEvents(cmd *cobra.Command, path string) error {
	resp, err := c.do(cmd.Context(), http.MethodGet, path, "text/event-stream", nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, maxEventSize)
	for lines.Scan() {
		data, ok := strings.CutPrefix(lines.Text(), "data:")
		if !ok {
			continue
		}
		var e kafkatest.Event
		if err := json.Unmarshal([]byte(data), &e); err != nil {
			return fmt.Errorf("invalid event: %w", err)
		}
		if e.Missed > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(), "missed %s\n", text.Plural(e.Missed, "event"))
		}
		if e.Kind == "" { // the data of a reset, or of missed events
			continue
		}
		if err := c.printLine(cmd.OutOrStdout(), e, wrapEvent); err != nil {
			return err
		}
	}
	if err := lines.Err(); err != nil && cmd.Context().Err() == nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return nil
}
