// Command watermill is an API with an outbox in PostgreSQL, or Watermill's forwarder from that outbox to Kafka.
//
//	watermill migrate|api|forwarder
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	outbox "github.com/ThreeDotsLabs/watermill-sql/v4/pkg/sql"
	"github.com/ThreeDotsLabs/watermill/components/forwarder"
	"github.com/ThreeDotsLabs/watermill/message"
	_ "github.com/jackc/pgx/v5/stdlib"
)

const outboxTopic = "outbox"

var logger = watermill.NewStdLogger(false, false)

type order struct {
	Ref   string `json:"ref"`
	Cents int    `json:"cents"`
}

func main() {
	commands := map[string]func(*sql.DB) error{"migrate": migrate, "api": serve, "forwarder": forward}
	if len(os.Args) != 2 || commands[os.Args[1]] == nil {
		log.Fatal("usage: watermill migrate|api|forwarder")
	}
	db, err := sql.Open("pgx", os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	if err := commands[os.Args[1]](db); err != nil {
		log.Fatal(err)
	}
}

func newSubscriber(db *sql.DB) (*outbox.Subscriber, error) {
	config := outbox.SubscriberConfig{SchemaAdapter: outbox.DefaultPostgreSQLSchema{}, OffsetsAdapter: outbox.DefaultPostgreSQLOffsetsAdapter{}}
	return outbox.NewSubscriber(outbox.BeginnerFromStdSQL(db), config, logger)
}

func migrate(db *sql.DB) error {
	subscriber, err := newSubscriber(db)
	if err != nil {
		return err
	}
	_, err = db.Exec("create table orders (id bigserial primary key, ref text not null, cents int not null)")
	return errors.Join(err, subscriber.SubscribeInitialize(outboxTopic))
}

func serve(db *sql.DB) error {
	http.HandleFunc("POST /orders", func(w http.ResponseWriter, r *http.Request) {
		var o order
		if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if err := store(db, o); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.WriteHeader(http.StatusCreated)
	})
	return http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil)
}

// store writes the order and its event in one transaction.
func store(db *sql.DB, o order) error {
	payload, err := json.Marshal(o)
	if err != nil {
		return err
	}
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.Exec("insert into orders (ref, cents) values ($1, $2)", o.Ref, o.Cents); err != nil {
		return err
	}
	rows, err := outbox.NewPublisher(outbox.TxFromStdSQL(tx), outbox.PublisherConfig{SchemaAdapter: outbox.DefaultPostgreSQLSchema{}}, logger)
	if err != nil {
		return err
	}
	events := forwarder.NewPublisher(rows, forwarder.PublisherConfig{ForwarderTopic: outboxTopic})
	if err := events.Publish("orders", message.NewMessage(watermill.NewUUID(), payload)); err != nil {
		return err
	}
	return tx.Commit()
}

func forward(db *sql.DB) error {
	subscriber, err := newSubscriber(db)
	if err != nil {
		return err
	}
	brokers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	publisher, err := kafka.NewPublisher(kafka.PublisherConfig{Brokers: brokers, Marshaler: kafka.DefaultMarshaler{}}, logger)
	if err != nil {
		return err
	}
	relay, err := forwarder.NewForwarder(subscriber, publisher, logger, forwarder.Config{ForwarderTopic: outboxTopic})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return relay.Run(ctx)
}
