// Package clients tests how Kafka clients react to lost acknowledgements and to errors, and writes
// README.md.
//
// There is a program for each client. All programs have the same arguments. They read the
// broker's address from KAFKA_BOOTSTRAP_SERVERS, and print results as lines of JSON.
//
//	PROGRAM produce JOB...       a JOB is TOPIC,RECORDS,CODEC,BATCH,MODE
//	PROGRAM consume TOPIC GROUP  as a member of a group, until standard input ends
//	PROGRAM admin TOPIC          creates the topic with 3 partitions, lists all topics, describes it
//
// produce starts a new producer for each job. It sends record n with key "k-n", value "value n"
// and the header from=matrix. In the modes idempotent and plain, which is without idempotence, it waits
// for the result of a batch before it sends the next one. In the mode pipelined it is idempotent and has as
// many requests in flight as the client allows; client.pipelined says which programs have this mode. The
// program prints for each record
//
//	{"topic": "orders", "n": 7, "partition": 0, "offset": 7}
//	{"topic": "orders", "n": 7, "error": "NOT_LEADER_OR_FOLLOWER"}
//
// The offset is -1 if the client does not know it. consume prints the records that it has
// read, and commits them before it leaves the group. It leaves when its input ends:
//
//	{"topic": "orders", "partition": 0, "offset": 7, "key": "k-7", "header": "matrix"}
//
// admin prints {"version": "1.0.0", "listed": ["orders"], "partitions": 3}. The version is the
// client's.
package clients
