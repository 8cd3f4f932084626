package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/cobra"
)

// saveFlags are the flags of fencepost records that save what a producer sends.
type saveFlags struct {
	file       string
	max        int
	listen     string
	env        []string
	confines   bool
	mayConnect []string
	mayWrite   []string

	project         *workdir.Project
	lastRefused     string // the address of a server
	mayLackDownload bool   // see confine.Refusal.MayBeDownload
}

func (f *saveFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.file, "save", "", "`FILE`: save the producer's records in this new file")
	flags.IntVar(&f.max, "max", 50, "`N`: stop the producer after N records")
	flags.StringVar(&f.listen, "listen", "", "`HOST:PORT`: start the broker at a fixed address")
	flags.StringArrayVar(&f.env, "env", nil, "`NAME=VALUE`: set a variable, such as 'BROKERS={brokers}'; repeatable")
	flags.BoolVar(&f.confines, "confine", true, flagtable.ConfineUsage)
	flags.StringArrayVar(&f.mayConnect, "may-connect", nil, flagtable.MayConnectUsage)
	flags.StringArrayVar(&f.mayWrite, "may-write", nil, flagtable.MayWriteUsage)
}

const saveExample = "fencepost records orders --save orders.jsonl -- ./producer"

// checkArgs checks the command line of fencepost records, with or without --save.
func (f *saveFlags) checkArgs(cmd *cobra.Command, args []string) error {
	hasProducer := cmd.ArgsLenAtDash() == 1 && len(args) > 1
	savesRecords := slices.ContainsFunc([]string{"save", "max", "listen", "env", "confine", "may-connect", "may-write"}, cmd.Flags().Changed)
	if !hasProducer && !savesRecords {
		return cobra.ExactArgs(1)(cmd, args)
	}
	if !hasProducer || f.file == "" {
		return errors.New("want a topic, --save and a producer, as in: " + saveExample)
	}
	for _, name := range []string{"http", "output", "decode"} {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s is for a running broker, but --save starts its own", name)
		}
	}
	if f.max < 1 || f.max > recordfile.MaxRecords {
		return fmt.Errorf("invalid --max %d: want 1 to %d", f.max, recordfile.MaxRecords)
	}
	return cmp.Or(spec.CheckEnv(f.env), confine.CheckAddresses(f.mayConnect), workdir.CheckMayWrite(f.mayWrite))
}

// save runs a producer against a new broker, and writes the records of a topic to the file.
func (f *saveFlags) save(cmd *cobra.Command, topic string, producer []string) error {
	// Try the file first, because the records may have taken some work.
	if err := f.create(nil); err != nil {
		return err
	}
	if err := os.Remove(f.file); err != nil {
		return err
	}
	if err := f.checkConfinement(cmd, producer); err != nil {
		return err
	}
	// One partition keeps the order of all records. Some clients, such as franz-go, do not ask for a missing topic to be created.
	b, err := kafkatest.Run(kafkatest.Topic(topic, 1), kafkatest.Listen(cmp.Or(f.listen, "127.0.0.1:0")))
	if err != nil {
		return err
	}
	defer b.Close()
	tell(cmd, "Kafka at %s. Saving %s until the producer exits, has sent %s (--max), or you press Ctrl-C", b.Bootstrap(), topic, text.Plural(f.max, "record"))
	if err := f.runProducer(cmd, b, topic, producer); err != nil {
		return err
	}
	used := &usedBroker{Broker: b}
	server.Of(b).Finish(context.Background()) // with acks=0, the last requests may still be on their way
	lines, count, err := committedLines(b, topic, f.max)
	if err != nil {
		return err
	}
	if count == 0 {
		return fmt.Errorf("nothing is saved, because %s", whyNoRecords(used, topic))
	}
	if err := f.create(lines); err != nil {
		return err
	}
	tell(cmd, "saved %s; use the file with --input %s", text.Plural(count, "record"), text.ShellWord(topic+"="+f.file))
	return nil
}

// tell prints a line to standard error, because standard output is the producer's.
func tell(cmd *cobra.Command, format string, args ...any) {
	fmt.Fprintln(cmd.ErrOrStderr(), "fencepost:", text.Printable(fmt.Sprintf(format, args...)))
}

// create writes the file unless it exists. It leaves no partial file.
func (f *saveFlags) create(content []byte) error {
	err := text.CreateFile(f.file, content)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("--save: %s exists already: remove it, or name another file", f.file)
	} else if err != nil {
		return fmt.Errorf("--save: %w", err)
	}
	return nil
}

// committedLines returns the first committed records of a topic, as the lines of a file for --input.
func committedLines(b stage.Broker, topic string, limit int) (lines []byte, count int, err error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(text.JSONWriter{Writer: &out})
	errEnough := errors.New("enough records")
	err = server.Of(b).Journal.ReadBack(topic, true).Records(context.Background(), func(r *kafkatest.Record) error {
		if count == limit {
			return errEnough
		}
		r.Partition = kafkatest.AnyPartition // so the file fits a topic with any number of partitions
		if err := encoder.Encode(r); err != nil {
			return err
		}
		if out.Len() > recordfile.MaxFileSize {
			return fmt.Errorf("the file would have more than %d bytes: use --max %d", recordfile.MaxFileSize, count)
		}
		count++
		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return out.Bytes(), count, err
}

// maxOtherTopics is the number of topics that whyNoRecords names.
const maxOtherTopics = 10

func whyNoRecords(b *usedBroker, topic string) string {
	if !b.connected() {
		return "the producer never connected to the broker. If it reads another variable than KAFKA_BOOTSTRAP_SERVERS, add --env 'NAME={brokers}'. " +
			"If the address is in its code, add that, as in --listen 127.0.0.1:9092"
	}
	var others []string
	for _, name := range server.Of(b).Topics() {
		if _, count, _ := committedLines(b, name, 1); count > 0 {
			others = append(others, name)
		}
	}
	if others == nil {
		return "the producer connected, but no topic got a committed record. Does it flush, or commit its transaction, before it exits?"
	}
	slices.Sort(others)
	return fmt.Sprintf("%s got no committed record. The producer wrote to %s", topic, text.JoinAnd(text.FirstFew(others, maxOtherTopics)))
}
