package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

func newRecords() *cobra.Command {
	var c client
	var committed, decode bool
	var saving saveFlags
	cmd := &cobra.Command{
		Use:   "records TOPIC [--save FILE -- PRODUCER ARG...]",
		Short: "Print the records of a topic, or save those of a producer",
		Long: `Print the records of a topic of a running broker.

With --save, run a producer, and save its records as a file for --input. See
fencepost docs input#records-from-your-producer`,
		Args:    saving.checkArgs,
		Example: "  fencepost records orders --output json | jq -r .value\n  " + saveExample,
		RunE: func(cmd *cobra.Command, args []string) error {
			if saving.file != "" {
				return saving.save(cmd, args[0], args[1:])
			}
			path := fmt.Sprintf("/records/%s?committed=%t", url.PathEscape(args[0]), committed)
			if decode {
				path += "&decode=true"
			}
			resp, err := c.do(cmd.Context(), http.MethodGet, path, "application/json", nil)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			d := json.NewDecoder(resp.Body)
			if _, err := d.Token(); err != nil { // the beginning of the array
				return err
			}
			for d.More() {
				var r kafkatest.Record
				if err := d.Decode(&r); err != nil {
					return err
				}
				if err := c.printLine(cmd.OutOrStdout(), r, fitWidth); err != nil {
					return err
				}
			}
			_, err = d.Token() // the end of the array; missing if the broker stopped meanwhile
			return err
		},
	}
	c.register(cmd)
	saving.register(cmd)
	cmd.Flags().BoolVar(&committed, "committed", false, "leave out aborted and open transactions")
	cmd.Flags().BoolVar(&decode, "decode", false, "print keys and values with a known schema as JSON")
	return cmd
}
