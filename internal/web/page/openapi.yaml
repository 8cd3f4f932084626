openapi: 3.1.0
info:
  title: Fencepost
  version: "1"
  summary: The HTTP API of a Kafka broker for tests.
  description: |
    Verdict, events and fault rules of a running broker. By default the server listens on a loopback address, and
    asks for no credentials. On another address, a broker with --sasl wants a Kafka user's name and password as Basic authentication.
    With ACLs, that user must be a superuser, or the status is 403.

    Every error is JSON. These are possible for all paths: 400 for an unknown parameter, 403 for a
    request from a page of another site or to a foreign host name, 404 for an unknown path, and 405 for
    a method that the path does not support.
servers:
  - url: http://127.0.0.1:9644
paths:
  /:
    get:
      summary: The page
      responses:
        "200":
          description: HTML.
          content: {text/html: {}}
  /page/{file}:
    get:
      summary: The scripts, the style and the icon of the page
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}}
      responses:
        "200":
          description: The file.
          content:
            text/javascript: {}
            text/css: {}
            image/svg+xml: {}
        "404":
          description: There is no such file.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {none: {value: {error: 'the page has no file "a.js"'}}}}}
  /verdict:
    get:
      summary: Whether every record was written exactly once
      description: The status is 200 for every verdict. With Accept text/plain, the response is the report that the command prints.
      parameters:
        - {name: topic, in: query, description: Report only this topic. May be repeated., schema: {type: string}}
        - {name: wait, in: query, description: "How long to wait for pending records, such as 5s.", schema: {type: string, default: 0s}}
        - name: final
          in: query
          description: |
            All clients have ended, so records that are still pending after the wait are findings.
            If a client still waits for a dropped response after the wait, the result is undecided.
            Without a wait, the broker first handles the last requests of these clients.
          schema: {type: boolean, default: false}
        - name: test
          in: query
          description: |
            With final=true, judge one test of a suite. A rule of the flags need not fire, nor a rule with scope=class that saw no request
            of its kind. Unless the test or its class has a rule, only the damage from the rules of the flags counts.
            A test without records may pass with a warning; see `fencepost docs in-tests`.
          schema: {type: boolean, default: false}
        - name: expect
          in: query
          description: With at-least-once, duplicates are reported and do not fail. The default is that of the broker or its scenario.
          schema: {type: string, enum: [exactly-once, at-least-once]}
        - {name: ignore, in: query, description: "Do not judge the topics that match this pattern, such as *-changelog, or the batches of client=ID. May be repeated.", schema: {type: string}}
        - {name: ordered, in: query, description: Report a changed order of records as a finding instead of a note., schema: {type: boolean, default: false}}
        - {name: strict, in: query, description: "A topic is not_exactly_once if it would be undecided, or has an excused doubt.", schema: {type: boolean, default: false}}
        - {name: language, in: query, description: The advice names the options of a test in this language in place of flags., schema: {type: string, enum: [java, node, python]}}
        - {name: records, in: query, description: "The expected number of records of a topic, as TOPIC=N. May be repeated.", schema: {type: string}}
        - {name: findings, in: query, description: The maximum number of findings of each topic. The text is not affected., schema: {type: integer, minimum: 0, default: 1000}}
      responses:
        "200":
          description: The verdict.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Verdict"}
              examples:
                duplicated:
                  value:
                    ok: false
                    unfired: []
                    text: |
                      orders is not exactly once (seed 42)
                        duplicated  offsets 1 and 2 hold key "o-1": sent again without idempotence after its response was lost
                          caused by "disconnect after produce nth=2"
                          to do: turn on idempotence (enable.idempotence=true)
                      FAILED
                    result: failed
                    seed: 42
                    state: not_exactly_once
                    topics:
                      - topic: orders
                        seed: 42
                        state: not_exactly_once
                        pending: 0
                        counts:
                          {records: 3, batches: 3, aborted: 0, duplicates: 0, out_of_order: 0, fenced: 0, rejected: 0,
                           not_received: 0, responses_lost: 1, false_errors: 0, not_requested: 0, producers: 0}
                        totals: {duplicated: 1}
                        findings:
                          - kind: duplicated
                            records: 1
                            first: key "o-1"
                            copies:
                              - {time: "2026-01-02T03:04:05.123456Z", client: rdkafka, connection: 2, partition: 0, offset: 1, producer_id: -1,
                                 epoch: -1, sequence: -1, response: connection_closed, rule: disconnect after produce nth=2}
                              - {time: "2026-01-02T03:04:05.234567Z", client: rdkafka, connection: 3, partition: 0, offset: 2, producer_id: -1,
                                 epoch: -1, sequence: -1, response: success}
                            text: 'offsets 1 and 2 hold key "o-1": sent again without idempotence after its response was lost'
                            rule: disconnect after produce nth=2
                            advice: turn on idempotence (enable.idempotence=true)
                pending:
                  value:
                    ok: false
                    unfired: []
                    text: |
                      orders is pending: a client may still send 1 record
                      UNDECIDED: ask again with --wait 70s, or with --final if all clients have ended
                    seed: 42
                    result: undecided
                    state: pending
                    topics:
                      - topic: orders
                        seed: 42
                        state: pending
                        pending: 1
                        counts:
                          {records: 1, batches: 1, aborted: 0, duplicates: 0, out_of_order: 0, fenced: 0, rejected: 0,
                           not_received: 0, responses_lost: 1, false_errors: 0, not_requested: 0, producers: 1}
                        totals: {}
                        findings: []
            text/plain:
              schema: {type: string}
              example: |
                orders is exactly once: 1000 records in 100 batches, 100 responses lost, 100 retries recognized
        "400": {$ref: "#/components/responses/Bad"}
        "404": {$ref: "#/components/responses/Unknown"}
  /overview:
    get:
      summary: The verdict and the batches, as the page draws them
      description: The verdict of /verdict and the events of /events at one moment, with what became of each batch. Its sentences are for people, and may change.
      parameters:
        - {name: wait, in: query, description: As for /verdict., schema: {type: string}}
        - {name: final, in: query, description: As for /verdict., schema: {type: boolean, default: false}}
        - {name: findings, in: query, description: How many findings of each topic are listed., schema: {type: integer, minimum: 0, default: 10}}
        - {name: topic, in: query, description: List only the batches of this topic., schema: {type: string}}
        - {name: notable, in: query, description: "List only batches with a fault, a retry, an error or a duplicate.", schema: {type: boolean, default: false}}
        - {name: until, in: query, description: List only batches with at most this number., schema: {type: integer, minimum: 1}}
        - {name: feature, in: query, description: "The key of the retry, gap or fenced batch to feature. The default is the newest.", schema: {type: string}}
      responses:
        "200":
          description: The overview.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Overview"}
              examples:
                empty:
                  value:
                    {state: pending, headline: {look: plain, text: Nothing was produced yet}, meaning: "", todo: [], open: false, topics: [], passed: "", groups: [], notes: [], limits: [],
                     list: {rows: [], newer: 0, older: 0, topics: [], last_event: 0, forgotten: 0}, examples: []}
        "400": {$ref: "#/components/responses/Bad"}
  /events:
    get:
      summary: Events
      description: |
        Streams the stored events and then new ones, as server-sent events. With follow=false, or if
        Accept has application/json and not text/event-stream, it returns the stored events as an array.

        The event type is "batch" for one attempt to write a batch, or "request" for another request that a
        fault rule applied to. The data is an Event. There are two more types:

        - missed, with the data {"missed": N}: N events are missing before the next one, because the
          broker no longer stores them or the client reads too slowly.
        - reset: all events were deleted, and numbers start at 1 again.

        There is a comment every 15 seconds. A client that does not read for 30 seconds is disconnected.
      parameters:
        - name: since
          in: query
          description: Only events with a higher number. If there is no such event yet, there was a reset, and all events are returned.
          schema: {type: integer, minimum: 0, default: 0}
        - {name: Last-Event-ID, in: header, description: Overrides since. Browsers send it when they reconnect., schema: {type: integer, minimum: 0}}
        - {name: follow, in: query, description: Whether to stream new events., schema: {type: boolean}}
        - {name: limit, in: query, description: "Of the stored events, only the newest ones, so many at most.", schema: {type: integer, minimum: 1}}
        - {name: topic, in: query, description: Only batches for this topic., schema: {type: string}}
        - {name: client, in: query, description: Only events of clients with this id., schema: {type: string}}
        - {name: faults-only, in: query, description: Only events on which a fault rule fired., schema: {type: boolean, default: false}}
      responses:
        "200":
          description: Events.
          content:
            text/event-stream:
              schema: {type: string}
              example: |
                id: 1
                event: batch
                data: {"number":1,"time":"2026-01-02T03:04:05Z","kind":"batch","api":"Produce"}

            application/json:
              schema: {type: array, items: {$ref: "#/components/schemas/Event"}}
              examples:
                lost response:
                  value:
                    - number: 1
                      time: "2026-01-02T03:04:05.123456Z"
                      kind: batch
                      api: Produce
                      node: 1
                      connection: 1
                      client: orders-app
                      topic: orders
                      partition: 0
                      producer_id: 1000
                      epoch: 0
                      first_sequence: 0
                      last_sequence: 9
                      records: 10
                      crc: 2596996162
                      attempt: 1
                      result: {outcome: accepted, base_offset: 0}
                      response: {status: connection_closed, code: 0, base_offset: -1}
                      rules: [disconnect after produce attempt=1 times=all]
        "400": {$ref: "#/components/responses/Bad"}
        "503":
          description: There are too many event streams.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {full: {value: {error: "too many event streams: 64 are open", want: "GET /events?follow=false"}}}}}
  /faults:
    get:
      summary: All fault rules
      responses:
        "200":
          description: In the order in which they were added and are applied.
          content:
            application/json:
              schema: {type: array, items: {$ref: "#/components/schemas/Rule"}}
              examples:
                near miss:
                  value:
                    - rule: error NOT_LEADER_OR_FOLLOWER before produce topic=order
                      description: 'Before handling a Produce request to "order", once, return NOT_LEADER_OR_FOLLOWER for what matches without appending the batch.'
                      seen: 18
                      matched: 0
                      fired: 0
                      no_effect: 0
                      held: 0
                      near_miss: 'saw 18 produce requests, 0 to "order": 17 to "orders", 1 to "audit"'
                      closest: topic=orders
    post:
      summary: Add a fault rule
      parameters:
        - {name: beside, in: query, description: "The rule is not the running test's own, so it replaces no rule of the suite. A rule that is added outside of tests never does.", schema: {type: boolean}}
      requestBody:
        required: true
        description: One fault rule, as text or as JSON. The Content-Type does not matter.
        content:
          text/plain: {schema: {type: string}, example: disconnect after produce attempt=1 times=all}
          application/json:
            schema: {$ref: "#/components/schemas/NewRule"}
            examples:
              lost responses:
                value: {rule: disconnect after produce attempt=1 times=all}
      responses:
        "201":
          description: The rule in its canonical form. DELETE the path in the header Location to remove it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Rule"}
              examples:
                lost responses:
                  value:
                    rule: disconnect after produce attempt=1 times=all
                    description: "After handling a Produce request with attempt 1, every time, close the connection without a response: the client does not know that the batch was appended."
                    seen: 0
                    matched: 0
                    fired: 0
                    no_effect: 0
                    held: 0
        "400":
          description: The rule or the JSON is invalid.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
              examples:
                misspelled:
                  value:
                    error: unknown action "disconect"
                    want: drop, disconnect, error CODE, nack, outage DURATION, lag DURATION, hide, crash, move, kill, pause DURATION, throttle DURATION, delay DURATION, hold or observe
                    suggestion: disconnect
                    syntax:
                      rule: disconect after produce
                      word: disconect
                      offset: 0
                      problem: unknown action "disconect"
                      want: drop, disconnect, error CODE, nack, outage DURATION, lag DURATION, hide, crash, move, kill, pause DURATION, throttle DURATION, delay DURATION, hold or observe
                      suggestion: disconnect
        "409":
          description: Another rule has this name, or there are too many rules.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {name: {value: {error: 'fault "drop after produce name=a": that name is taken by "drop after fetch name=a"', want: "another name, or none"}}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
    delete:
      summary: Remove all fault rules
      responses:
        "204": {description: There are no rules any more.}
  /faults/{name}:
    get:
      summary: One fault rule, also when it has fired
      parameters:
        - {$ref: "#/components/parameters/Rule"}
        - {name: fired, in: query, description: Wait until the rule has fired so often since it was added or reset., schema: {type: integer, minimum: 1}}
        - {name: wait, in: query, description: "How long to wait for that, such as 30s. The default is 0s.", schema: {type: string}}
      responses:
        "200":
          description: The rule. It has fired as often as requested.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Rule"}
              examples:
                fired:
                  value:
                    rule: hold before produce name=late
                    description: Before handling a Produce request, once, wait until the rule is released and then handle it.
                    name: late
                    seen: 1
                    matched: 1
                    fired: 1
                    no_effect: 0
                    held: 1
        "400": {$ref: "#/components/responses/Bad"}
        "404": {$ref: "#/components/responses/Unknown"}
        "409":
          description: The rule cannot fire so often.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {once: {value: {error: 'fault "late": it cannot fire 2 times: want times=2 or times=all'}}}}}
        "504":
          description: The rule has not fired so often in this time. The error says what it saw instead.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {never: {value: {error: 'fault "late" has not fired in time, only 0 of 1 times; saw no produce request, nor any other'}}}}}
    delete:
      summary: Remove a fault rule
      description: Requests that it holds go on.
      parameters:
        - {$ref: "#/components/parameters/Rule"}
      responses:
        "204": {description: "The rule was removed. If several have the same text, the first of them was removed."}
        "404": {$ref: "#/components/responses/Unknown"}
  /faults/{name}/release:
    post:
      summary: Let the requests continue that wait because of a rule with the action hold, or end its lag
      parameters:
        - {$ref: "#/components/parameters/Rule"}
      responses:
        "204": {description: They go on. The rule holds later ones if it fires again.}
        "404": {$ref: "#/components/responses/Unknown"}
        "409":
          description: The rule holds no request now.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {nothing: {value: {error: 'fault "hold before produce name=late": it holds no request now', want: "GET /faults/NAME?fired=1&wait=30s first"}}}}}
  /rebalance:
    post:
      summary: Make a consumer group rebalance
      description: As when a member joins or leaves. The members notice it with their next heartbeat.
      parameters:
        - {name: group, in: query, description: The id of the group., required: true, schema: {type: string}}
      responses:
        "204": {description: The rebalance has begun.}
        "404":
          description: The group has no members.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {none: {value: {error: 'there is no consumer group "billing" with members; there are shipping', want: "/rebalance?group=NAME"}}}}}
  /users/{name}:
    post:
      summary: Change the password of a Kafka user, or add a user
      description: Clients that are connected stay authenticated until their session expires.
      parameters: [{$ref: "#/components/parameters/User"}]
      requestBody:
        description: The password. A user without one authenticates with an OAUTHBEARER token.
        content: {text/plain: {schema: {type: string}, example: secret}}
      responses:
        "204": {description: The password is valid from now on.}
    delete:
      summary: Remove a Kafka user
      description: Clients that are connected stay authenticated until their session expires.
      parameters: [{$ref: "#/components/parameters/User"}]
      responses:
        "204": {description: The credentials are not valid any more.}
        "404":
          description: There is no such user.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {unknown: {value: {error: 'there is no user "app"', text: 'there is no user "app"'}}}}}
  /brokers:
    get:
      summary: The brokers and the leaders of all partitions
      responses:
        "200": {$ref: "#/components/responses/Cluster"}
  /brokers/{id}/stop:
    post:
      parameters: [{$ref: "#/components/parameters/Broker"}]
      summary: Shut a broker down
      description: Other brokers take over first, and current requests get a response.
      responses:
        "200": {$ref: "#/components/responses/Cluster"}
        "400": {$ref: "#/components/responses/Bad"}
        "409": {$ref: "#/components/responses/Unchanged"}
  /brokers/{id}/start:
    post:
      parameters: [{$ref: "#/components/parameters/Broker"}]
      summary: Start a broker that is down
      description: It has the same address and still knows all records, groups, transactions and producers.
      responses:
        "200": {$ref: "#/components/responses/Cluster"}
        "400": {$ref: "#/components/responses/Bad"}
        "409": {$ref: "#/components/responses/Unchanged"}
  /brokers/{id}/crash:
    post:
      summary: Crash a broker
      description: Its connections are reset and its port refuses. Current requests get no response.
      parameters:
        - $ref: "#/components/parameters/Broker"
        - {name: detect, in: query, description: "How long the other brokers still take it for alive, such as 2s. The default is 0.", schema: {type: string}}
        - {name: down, in: query, description: "When it starts again, such as 10s. The default is never.", schema: {type: string}}
      responses:
        "200": {$ref: "#/components/responses/Cluster"}
        "400": {$ref: "#/components/responses/Bad"}
        "409": {$ref: "#/components/responses/Unchanged"}
  /leaders/{partition}:
    post:
      summary: Let another broker lead a partition
      parameters:
        - {name: partition, in: path, required: true, description: "The topic and the number, such as orders-0.", schema: {type: string}}
        - {name: to, in: query, description: The id of a living broker that has a replica. The default is the next one., schema: {type: integer}}
      responses:
        "200": {$ref: "#/components/responses/Cluster"}
        "400": {$ref: "#/components/responses/Bad"}
        "409": {$ref: "#/components/responses/Unchanged"}
  /topics:
    get:
      summary: All topics
      responses:
        "200":
          description: In the order of their names, without internal topics.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Topic"}}, examples: {one: {value: [{topic: orders, partitions: 3, records: 10}]}}}}
    post:
      summary: Create a topic
      requestBody:
        required: true
        description: NAME[:PARTITIONS[:key=value,...]], as for the flag --topic. The Content-Type does not matter.
        content:
          text/plain: {schema: {type: string}, example: "orders:3:cleanup.policy=compact"}
      responses:
        "204": {description: It is created.}
        "400": {$ref: "#/components/responses/Bad"}
        "409":
          description: The topic exists already.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {exists: {value: {error: the topic "orders" exists already}}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
  /topics/{topic}:
    delete:
      summary: Delete a topic with its records and committed offsets
      description: Its verdict stays until POST /reset. It is not possible in front of a real cluster.
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "204": {description: It is deleted.}
        "404": {$ref: "#/components/responses/Unknown"}
        "409": {$ref: "#/components/responses/NotForTopic"}
  /topics/{topic}/partitions:
    get:
      summary: The offsets and the open transactions of each partition
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "200":
          description: In the order of their numbers.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PartitionOffsets"}}, examples: {one: {value: [{partition: 0, log_start_offset: 0, last_stable_offset: 6, high_watermark: 9, open_transactions: [{transactional_id: billing-1, producer_id: 1000, first_offset: 6, age_ms: 12000}]}]}}}}
        "404": {$ref: "#/components/responses/Unknown"}
  /topics/{topic}/records:
    get:
      summary: A page of records, with the state of their transactions
      description: |
        Without offset it has the last records, and of several partitions the newest by their time. Markers and the gaps of a
        compacted topic do not count. No fault rule applies.
      parameters:
        - $ref: "#/components/parameters/Topic"
        - {name: committed, in: query, description: Only what a consumer with read_committed gets., schema: {type: boolean, default: false}}
        - {name: partition, in: query, description: Only the records of this partition., schema: {type: integer, minimum: 0}}
        - {name: offset, in: query, description: The page has the first records from this offset on., schema: {type: integer, minimum: 0}}
        - {name: before, in: query, description: Only records before this offset., schema: {type: integer, minimum: 0}}
        - {name: limit, in: query, description: The number of records., schema: {type: integer, minimum: 1, maximum: 10000, default: 20}}
        - {name: contains, in: query, description: "Only records with this text in the key, the value or a header. A search may read the whole topic.", schema: {type: string}}
        - {name: decode, in: query, description: "As for GET /records/{topic}.", schema: {type: boolean, default: false}}
        - {name: event, in: query, description: "The number of an event. If the topic was deleted since, the page is empty, even if there is a new topic with its name.", schema: {type: integer, minimum: 0}}
      responses:
        "200":
          description: The page.
          content: {application/json: {schema: {$ref: "#/components/schemas/RecordPage"}, examples: {one: {value: {records: [{partition: 0, offset: 7, time: "2026-01-02T03:04:05.123Z", key: o-1, value: an order, transaction: aborted}], earlier: 7}}}}}
        "400": {$ref: "#/components/responses/Bad"}
        "404": {$ref: "#/components/responses/Unknown"}
  /topics/{topic}/compact:
    post:
      summary: Compact a topic now
      description: The last record of each key remains, at its offset.
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "204": {description: It is done.}
        "404": {$ref: "#/components/responses/Unknown"}
        "409": {$ref: "#/components/responses/NotForTopic"}
  /topics/{topic}/expire-records:
    post:
      summary: Apply the retention of a topic now
      description: Without retention.ms, the default of seven days applies.
      parameters:
        - $ref: "#/components/parameters/Topic"
        - {name: after, in: query, description: Act as if this much more time had passed., schema: {type: string, default: 0s}}
      responses:
        "204": {description: It is done.}
        "400": {$ref: "#/components/responses/Bad"}
        "404": {$ref: "#/components/responses/Unknown"}
        "409": {$ref: "#/components/responses/NotForTopic"}
  /topics/{topic}/expire-producers:
    post:
      summary: Let the partitions of a topic forget their producers
      description: A producer with an open transaction stays.
      parameters:
        - $ref: "#/components/parameters/Topic"
      responses:
        "204": {description: It is done.}
        "404": {$ref: "#/components/responses/Unknown"}
        "409": {$ref: "#/components/responses/NotForTopic"}
  /records/{topic}:
    get:
      summary: The records of a topic
      description: No fault rule applies.
      parameters:
        - {$ref: "#/components/parameters/Topic"}
        - {name: committed, in: query, description: Leave out the records of aborted and open transactions., schema: {type: boolean, default: false}}
        - {name: partition, in: query, description: Only the records of this partition., schema: {type: integer, minimum: 0}}
        - {name: offset, in: query, description: "The first offset in each partition. A negative one counts from the end, so -10 begins at the last ten offsets.", schema: {type: integer, default: 0}}
        - {name: limit, in: query, description: The maximum number of records., schema: {type: integer, minimum: 0}}
        - {name: contains, in: query, description: "Only records with this text in the key, the value or a header.", schema: {type: string}}
        - {name: decode, in: query, description: "Keys and values with a known schema as JSON, also for contains. It needs --registry or --schema.", schema: {type: boolean, default: false}}
      responses:
        "200":
          description: Sorted by partition and offset.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Record"}}, examples: {one: {value: [{partition: 0, offset: 0, time: "2026-01-02T03:04:05.123Z", key: o-1, value: an order}]}}}}
        "400": {$ref: "#/components/responses/Bad"}
        "404": {$ref: "#/components/responses/Unknown"}
    post:
      summary: Write records without a producer
      description: |
        For the records that a test needs before it begins. No fault rule applies, and the verdict does not count them. A
        record without a partition goes to the one that the partitioner chooses for its key, or to partition 0 without a key.
        If the topic would reject one record, none is stored. With --schema for the topic, text is encoded.
      parameters:
        - {$ref: "#/components/parameters/Topic"}
      requestBody:
        required: true
        description: The Content-Type does not matter. The response to GET has this format, too. `fencepost docs input` has further forms, such as JSON lines.
        content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/NewRecord"}}, examples: {one: {value: [{key: o-1, value: an order}]}}}}
      responses:
        "201":
          description: The records with their partitions and offsets.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Record"}}, examples: {one: {value: [{partition: 0, offset: 0, time: "2026-01-02T03:04:05.123Z", key: o-1, value: an order}]}}}}
        "400": {$ref: "#/components/responses/Bad"}
        "409":
          description: The broker rejects the records.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {partition: {value: {error: "the records cannot be written: invalid record partitioning choice of 7 from 3 available"}}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
  /groups:
    get:
      summary: All consumer groups, with their members and their committed offsets
      responses:
        "200":
          description: In the order of their names.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Group"}}, examples: {one: {value: [{group: billing, state: Stable, partitions: [{topic: orders, partition: 0, committed: 7, lag: 3, position: 10}]}]}}}}
        "409":
          description: No broker is running.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: "the groups cannot be listed: no broker is running"}}}}}
  /groups/{group}:
    delete:
      summary: Delete a group with its committed offsets
      description: The group must have no members. It is not possible in front of a real cluster.
      parameters:
        - {name: group, in: path, required: true, schema: {type: string}}
      responses:
        "204": {description: It is deleted.}
        "404":
          description: There is no such group.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'there is no group "biling", only "billing"'}}}}}
        "409":
          description: The group has members, or belongs to a real cluster.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'the group "billing" has members: stop them, or remove dead ones with fencepost groups remove-members'}}}}}
  /groups/{group}/members:
    delete:
      summary: Remove members from a consumer group
      description: As if their sessions had ended. Their partitions are free at once. A member that is still alive joins again. In front of a real cluster, only clients of the gateway are removed.
      parameters:
        - {name: group, in: path, required: true, schema: {type: string}}
        - {name: member, in: query, description: "The id or the instance id of a member. May be repeated. Without it, all members that are not static.", schema: {type: string}}
      responses:
        "204": {description: They are removed.}
        "404":
          description: There is no such group or member. Nothing was removed.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'there is no group "biling", only "billing"'}}}}}
  /positions:
    get:
      summary: The offset that each client id has last asked for in each partition
      responses:
        "200":
          description: In the order of client id, topic and partition.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Position"}}, examples: {one: {value: [{client_id: billing-1, topic: orders, partition: 0, offset: 10, time: "2026-01-02T15:04:05Z"}]}}}}
  /transactions:
    get:
      summary: All open transactions
      responses:
        "200":
          description: In the order of their ids.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Transaction"}}, examples: {one: {value: [{transactional_id: billing-1, producer_id: 1000, epoch: 2, started: "2026-01-02T15:04:05Z", deadline: "2026-01-02T15:05:05Z", partitions: {invoices: [0]}}]}}}}
  /transactions/{id}/abort:
    post:
      summary: Abort an open transaction, as if it had timed out
      parameters:
        - {name: id, in: path, required: true, description: The transactional id., schema: {type: string}}
      responses:
        "204": {description: It has ended.}
        "404":
          description: There is no such transaction, or its producer is no client of the gateway.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'the transactional id "billing-1" has no open transaction'}}}}}
  /wait/assigned:
    get:
      summary: Wait until a consumer group has its partitions
      description: It must be stable, and its members must have all partitions of their topics.
      parameters:
        - {name: group, in: query, required: true, schema: {type: string}}
        - {name: members, in: query, schema: {type: integer, minimum: 1, default: 1}}
        - {name: timeout, in: query, description: With 0s it checks once., schema: {type: string, default: 30s}}
      responses:
        "204": {description: That is the case.}
        "400": {$ref: "#/components/responses/Bad"}
        "504":
          description: The time is over. The error says what is missing.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'gave up waiting: group "billing" has 1 of 2 members'}}}}}
  /wait/consumed:
    get:
      summary: Wait until a consumer group has committed the end of a topic
      description: Records of aborted and open transactions do not count.
      parameters:
        - {name: group, in: query, required: true, schema: {type: string}}
        - {name: topic, in: query, required: true, schema: {type: string}}
        - {name: timeout, in: query, description: With 0s it checks once., schema: {type: string, default: 30s}}
      responses:
        "204": {description: That is the case.}
        "400": {$ref: "#/components/responses/Bad"}
        "504":
          description: The time is over. The error says what is missing.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'gave up waiting: group "billing" in state Stable has not committed the end of orders-1 (lag 3)'}}}}}
  /wait/records:
    get:
      summary: Wait until a topic has at least so many records
      description: Records of aborted and open transactions do not count.
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}}
        - {name: count, in: query, required: true, schema: {type: integer, minimum: 0}}
        - {name: timeout, in: query, description: With 0s it checks once., schema: {type: string, default: 30s}}
      responses:
        "204": {description: That is the case.}
        "400": {$ref: "#/components/responses/Bad"}
        "504":
          description: The time is over. The error says what is missing.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {one: {value: {error: 'gave up waiting: topic "invoices" has 7 of 10 records'}}}}}
  /producers/{partition}:
    get:
      summary: What a partition remembers of its producers
      description: The broker uses this to recognize retries. It lists only idempotent producers.
      parameters:
        - {name: partition, in: path, required: true, description: "The topic and the number, such as orders-0.", schema: {type: string}}
      responses:
        "200":
          description: In the order of their ids.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Producer"}}, examples: {one: {value: [{producer_id: 1000, epoch: 0, next_sequence: 10, batches: [{first_sequence: 0, last_sequence: 9, base_offset: 0}]}]}}}}
        "400": {$ref: "#/components/responses/Bad"}
        "404":
          description: There is no such partition.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {none: {value: {error: 'there is no partition "orders-7"'}}}}}
  /advertise:
    post:
      summary: Change the address that Kafka clients get
      description: |
        For a container whose port is known only after the start. It applies to the first listener and to clients that
        connect from now on. The addresses of several brokers follow each other.
      parameters:
        - {name: address, in: query, description: HOST:PORT, required: true, schema: {type: string}}
      responses:
        "204": {description: Done.}
        "400":
          description: The address is invalid.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {port: {value: {error: 'invalid address "localhost": want HOST:PORT, such as 127.0.0.1:9092'}}}}}
  /scenario:
    post:
      summary: Give the next test a fresh state
      description: |
        Deletes all topics, records, committed offsets, fault rules, events and expected numbers of records, and starts
        brokers that are down. Then it creates what the body says: a scenario file as YAML or JSON. Without a body the
        broker is empty. Producers and consumers may stay connected.
        A topic that keeps its partitions and configs is only emptied, so its next record does not have offset 0. The users and ACLs
        are those of the flags again, and the schema registry keeps its schemas.
      parameters:
        - name: when
          in: query
          description: |
            Tells the broker when tests run. Topics that are created or changed while no test runs are then emptied, and not deleted.
            Send `before-test` with the scenario, `after-test` after the check, and `after-suite` after the last test of a class.
            `after-test` empties all topics, and `after-suite` also deletes those of the tests; both take no body. `in-sweep` is
            `before-test` for the broker of a sweep, whose fault rules, options and events stay.
          schema: {type: string, enum: [before-test, after-test, after-suite, in-sweep]}
        - name: scope
          in: query
          description: |
            Whether the scenario was declared for one `test`, for a `class` or module, or for a `suite` with one verdict at its end. With each, a scenario also
            gets the rules of the flags, except those that could hit the same request as one of its own. It has no effect under a sweep.
          schema: {type: string, enum: [test, class, suite]}
      requestBody:
        description: The Content-Type does not matter.
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Scenario"}
            examples:
              lost responses:
                value: {topics: ["audit", "orders:3", {name: invoices, partitions: 1, records: 10}], faults: [disconnect after produce attempt=1 times=all]}
      responses:
        "204": {description: The broker has this state.}
        "400":
          description: The scenario is invalid. If only a topic is, a part of the scenario may be set up.
          content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {misspelled: {value: {error: 'unknown key "topcs": want seed, brokers, topics, faults, expect, ignore, identity, broker-config, group-config, strict, unknown-producer, kafka-version, partitioner or sweep; did you mean "topics"?'}}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
  /tests:
    post:
      summary: Begin the next test, and keep all records
      description: |
        For a suite whose tests share their topics. The next verdict is only about later requests, and with `test=true` it also passes without records.
        The rules of the flags begin again. Other rules stay beside them, and need not fire.
        If other tests with names are still running, this one shares their verdict. That verdict, and the one on the time between two tests, go to `/suite/end`.
      parameters:
        - {name: name, in: query, description: "The name of the test, for reports. It is shorter than 64 KiB.", schema: {type: string}}
        - {name: label, in: query, description: "Only record that the test is running, so that the findings of a verdict with `test=true` can name it.", schema: {type: boolean}}
        - {name: alone, in: query, description: "The test gets no rule of the flags, and is not judged.", schema: {type: boolean}}
      requestBody:
        description: A scenario that only says what passes, with `expect`, `ignore`, `identity`, `strict`, or the `records` of topics.
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Scenario"}
            examples: {duplicates: {value: {expect: at-least-once}}}
      responses:
        "204": {description: Done.}
        "400": {$ref: "#/components/responses/Bad"}
        "413": {$ref: "#/components/responses/TooLarge"}
    delete:
      summary: End such a test
      description: The time until the next test has its own verdict, with the rules and options of this one. It expects no number of records.
      parameters:
        - {name: name, in: query, description: "The test to end and to judge. Without a name, all tests end, and none is judged.", schema: {type: string}}
        - {name: label, in: query, description: The test began with `label`., schema: {type: boolean}}
        - {name: failed, in: query, description: "The test has already failed, so don't wait for retries.", schema: {type: boolean}}
        - {name: wait, in: query, description: "How long a client may still retry, such as `5s`.", schema: {type: string}}
        - {name: language, in: query, description: Name the options of this package instead of flags., schema: {type: string, enum: [java, node, python]}}
      responses:
        "200":
          description: The verdict on the test. If `ok` is false, fail the test with `text`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Verdict"}
              examples: {idle: {value: {seed: 42, state: exactly_once, topics: [], result: passed, ok: true, unfired: [], text: "no batch was produced\nPASSED\n"}}}
        "204": {description: Done.}
        "400": {$ref: "#/components/responses/Bad"}
  /suite/end:
    post:
      summary: End the suite
      description: |
        The suite fails for damage that no single test was blamed for. It is undecided if it tested no retry, if no client connected, or if a rule of the flags never fired.
        A later test begins a new suite.
      parameters:
        - {name: partial, in: query, description: "Not all tests ran, or some failed. What went untested is then only a warning. With `maybe`, only a suite that wrote records and tested no retry is undecided.", schema: {type: string, enum: ["true", "false", maybe]}}
        - {name: wait, in: query, description: "How long a client may still retry, such as `5s`.", schema: {type: string}}
        - {name: language, in: query, description: Name the options of this package instead of flags., schema: {type: string, enum: [java, node, python]}}
      responses:
        "200":
          description: Print `text`, and fail the run unless `ok` is true.
          content: {application/json: {schema: {$ref: "#/components/schemas/SuiteEnd"}, examples: {passed: {value: {result: passed, ok: true, exit_code: 0, text: "fencepost: dropped acks for 6 batches; all 6 were retried; redelivery to consumers was not tested\n", part: {}}}}}}
        "400": {$ref: "#/components/responses/Bad"}
  /suite/parts:
    get:
      summary: What the tests of this broker have tested so far
      description: It ends nothing. Send the response to the broker that ends the suite.
      responses:
        "200":
          description: Only the field `part`.
          content: {application/json: {schema: {type: object, properties: {part: {type: object}}}, examples: {none: {value: {part: {}}}}}}
    post:
      summary: Add the tests of another broker to this suite
      description: For workers that have a broker each. Send what `/suite/end` of a worker's broker returned.
      requestBody:
        content: {application/json: {schema: {$ref: "#/components/schemas/SuiteEnd"}, examples: {passed: {value: {result: passed, ok: true, exit_code: 0, text: "fencepost: dropped acks for 6 batches; all 6 were retried; redelivery to consumers was not tested\n", part: {}}}}}}
      responses:
        "204": {description: Done.}
        "400": {$ref: "#/components/responses/Bad"}
        "413": {$ref: "#/components/responses/TooLarge"}
  /warnings:
    get:
      summary: The warnings about all tests so far
      description: |
        Names the rules of the flags or of a class that have fired in no test, and the flags that a scenario with a scope has undone.
        If nobody asks after the last test, the broker logs them at its end.
      responses:
        "200":
          description: The warnings, for people.
          content: {application/json: {schema: {type: array, items: {type: string}}, examples: {none: {value: []}}}}
  /reset:
    post:
      summary: Delete all events and counters
      description: For use between two tests. Topics, records and fault rules stay. The next verdict is only about later records, so end open transactions first.
      responses:
        "204": {description: Done.}
  /metrics:
    get:
      summary: Metrics for Prometheus
      responses:
        "200":
          description: The text format of Prometheus.
          content: {text/plain: {}}
  /command:
    get:
      summary: The command that repeats this run
      description: PASSWORD, YOUR-COMMAND and YOUR-PROGRAM stand for what may be secret.
      responses:
        "200":
          description: The words of the command, without quotes.
          content: {application/json: {schema: {type: array, items: {type: string}}, examples: {command: {value: [fencepost, --seed, "42", --topic, "orders:3", --fault, drop after produce, "--", YOUR-PROGRAM]}}}}
  /healthz:
    get:
      summary: Version and addresses of the broker
      responses:
        "200":
          description: The broker is running.
          content: {application/json: {schema: {$ref: "#/components/schemas/Health"}, examples: {up: {value: {status: ok, version: v1.0.0, kafka: ["127.0.0.1:9092"], seed: 42}}}}}
  /openapi.yaml:
    get:
      summary: This description
      responses:
        "200":
          description: OpenAPI 3.1.
          content: {application/yaml: {}}
components:
  parameters:
    Topic: {name: topic, in: path, required: true, schema: {type: string}}
    Rule: {name: name, in: path, required: true, description: "The name or the text of the rule, percent-encoded.", schema: {type: string}}
    User: {name: name, in: path, required: true, schema: {type: string}}
    Broker: {name: id, in: path, required: true, description: "The id of the broker, from 1 on.", schema: {type: integer}}
  responses:
    TooLarge:
      description: The body is too large.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {large: {value: {error: the body is larger than 1048576 bytes}}}}}
    Bad:
      description: A parameter is unknown, or its value is wrong.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {parameter: {value: {error: unknown parameter "topics", want: "topic, wait, final, expect, ignore, ordered, strict, language, records, findings", suggestion: topic}}}}}
    Cluster:
      description: The brokers and the leaders of all partitions.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Cluster"}
          examples:
            down:
              value:
                brokers:
                  - {id: 1, addresses: ["127.0.0.1:9092"], running: true, leads: 1}
                  - {id: 2, addresses: ["127.0.0.1:9093"], running: false, leads: 0}
                partitions:
                  - {topic: orders, partition: 0, leader: 1, leader_epoch: 0, replicas: [1, 2], isr: [1]}
    Unchanged:
      description: Nothing has changed, because the broker does not exist, is down already, is running already, or cannot lead.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {down: {value: {error: broker 2 is down}}}}}
    NotForTopic:
      description: The configs of the topic do not allow this, or the cluster is a real one.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {policy: {value: {error: "topic orders cannot be compacted: its cleanup.policy does not include compact"}}}}}
    Unknown:
      description: There is no such topic or rule.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}, examples: {topic: {value: {error: nothing was produced to topic "order", want: one of "orders", suggestion: orders}}}}}
  schemas:
    SuiteEnd:
      type: object
      properties:
        result: {type: string, enum: [passed, undecided, failed]}
        ok: {type: boolean, description: The result is passed.}
        exit_code: {type: integer, description: "0, 1 for failed, or 3 for undecided."}
        text: {type: string, description: For people.}
        part: {type: object, description: For `/suite/parts`. Its fields may change.}
    Cluster:
      type: object
      required: [brokers, partitions]
      properties:
        brokers:
          type: array
          items:
            type: object
            required: [id, addresses, running, leads]
            properties:
              id: {type: integer}
              addresses: {type: array, description: The addresses for Kafka clients. They stay the same when the broker restarts., items: {type: string}}
              running: {type: boolean}
              leads: {type: integer, description: The number of partitions that it leads.}
        partitions:
          type: array
          items:
            type: object
            required: [topic, partition, leader, leader_epoch, replicas, isr]
            properties:
              topic: {type: string}
              partition: {type: integer}
              leader: {type: integer, description: "The id of a broker, or -1 if all replicas are down."}
              leader_epoch: {type: integer, description: How often the leader has changed.}
              replicas: {type: array, items: {type: integer}}
              isr: {type: array, description: The replicas in sync., items: {type: integer}}
    Error:
      type: object
      required: [error]
      properties:
        text: {type: string, description: "All of this in one sentence, for people."}
        error: {type: string, description: What is wrong.}
        want: {type: string, description: What would be right.}
        suggestion: {type: string, description: What the client probably meant.}
        syntax: {$ref: "#/components/schemas/SyntaxError"}
    SyntaxError:
      type: object
      description: The position of the error in a fault rule.
      required: [rule, word, offset, problem]
      properties:
        rule: {type: string}
        word: {type: string, description: "The wrong word, or empty if a word is missing."}
        offset: {type: integer, minimum: 0, description: "Where the word begins in the rule, in bytes from 0."}
        problem: {type: string}
        want: {type: string}
        suggestion: {type: string, description: What the client probably meant instead of the word.}
    Health:
      type: object
      required: [status, version, kafka, seed]
      properties:
        status: {type: string, enum: [ok]}
        version: {type: string}
        kafka: {type: array, description: The addresses for Kafka clients., items: {type: string}}
        seed: {type: integer, minimum: 0, description: The seed of all random choices.}
        registry: {type: string, description: "The URL of the schema registry, if there is one."}
        decodes: {type: boolean, description: "There is a registry or a schema, so GET /records takes decode."}
    Scenario:
      type: object
      description: See `fencepost docs commands#scenario-files`. The value nothing of expect has no effect here.
      properties:
        seed: {type: integer, description: "That of the broker, which cannot change."}
        brokers: {type: integer, description: "That of the cluster, which cannot change."}
        registry: {type: boolean, description: "True needs a broker with a registry, whose schemas stay."}
        topics:
          type: array
          items:
            anyOf:
              - {type: string, description: "NAME or NAME:PARTITIONS."}
              - type: object
                required: [name]
                properties: {name: {type: string}, partitions: {type: integer, minimum: 1}, configs: {type: object}, records: {type: integer, minimum: 0, description: The expected number of records.}}
        faults: {type: array, items: {type: string}}
        expect: {type: string}
        ignore: {type: [string, array], items: {type: string}, description: "Patterns of topics, or of clients as client=ID, that are not judged."}
        strict: {type: boolean, description: "Every doubt fails the verdict, and so does a probable duplicate."}
        identity: {type: [string, array], items: {type: string}, description: "key, value, header=NAME or field=PATH. After TOPIC: it applies to one topic."}
        broker-config: {type: [string, array], items: {type: string}, description: "NAME=VALUE. The broker has to have been started with it."}
        group-config: {type: [string, array], items: {type: string}, description: "NAME=VALUE for all groups. After GROUP: it applies to one."}
        unknown-producer: {type: string, enum: [reject, accept]}
        kafka-version: {type: string, enum: ["4.4", "3.9"]}
        partitioner: {type: string, enum: [murmur2, crc32]}
    Topic:
      type: object
      required: [topic, partitions, records]
      properties: {topic: {type: string}, partitions: {type: integer, minimum: 1}, records: {type: integer, minimum: 0, description: "Stored records, also aborted ones. In front of a real cluster it is the number of offsets in use, which includes transaction markers."}}
    Group:
      type: object
      required: [group, state, partitions]
      properties:
        group: {type: string}
        state: {type: string, description: "As Kafka names it, such as Stable or Empty."}
        type: {enum: [share, streams], description: Missing for other groups.}
        partitions:
          type: array
          description: All of the topics that the group reads or has committed offsets for.
          items:
            type: object
            required: [topic, partition, committed, lag, position]
            properties:
              topic: {type: string}
              partition: {type: integer}
              committed: {type: integer, description: "The offset of the next record that the group reads, -1 without a commit."}
              lag: {type: integer, description: "The records that the group has still to commit. Without a commit it counts from its first Fetch, or else from the start."}
              position: {type: integer, description: "The offset that the client id of the partition's member has last asked for, -1 if that is not known."}
        members:
          type: array
          description: Missing if there are none.
          items:
            type: object
            required: [id, client_id, partitions]
            properties: {id: {type: string}, client_id: {type: string}, instance_id: {type: string, description: Of a static member.}, partitions: {$ref: "#/components/schemas/PartitionsByTopic"}}
    PartitionsByTopic: {type: object, additionalProperties: {type: array, items: {type: integer}}}
    Position:
      type: object
      required: [client_id, topic, partition, offset, time]
      properties: {client_id: {type: string}, topic: {type: string}, partition: {type: integer}, offset: {type: integer}, time: {type: string, format: date-time, description: Of the Fetch request.}}
    Transaction:
      type: object
      required: [transactional_id, producer_id, epoch, started, deadline, partitions]
      properties:
        transactional_id: {type: string}
        producer_id: {type: integer}
        epoch: {type: integer}
        started: {type: string, format: date-time}
        deadline: {type: string, format: date-time, description: The coordinator aborts it then.}
        partitions: {$ref: "#/components/schemas/PartitionsByTopic"}
    Producer:
      type: object
      required: [producer_id, epoch, next_sequence, batches]
      properties:
        producer_id: {type: integer}
        epoch: {type: integer}
        next_sequence: {type: integer, description: The sequence with which its next new batch has to begin.}
        batches:
          type: array
          description: Its last five batches, the newest last. If it sends one of them again, nothing is stored.
          items: {type: object, required: [first_sequence, last_sequence, base_offset], properties: {first_sequence: {type: integer}, last_sequence: {type: integer}, base_offset: {type: integer}}}
    Record:
      allOf:
        - {$ref: "#/components/schemas/NewRecord"}
        - {required: [partition, offset, time, key, value]}
    RecordPage:
      type: object
      required: [records]
      properties:
        records:
          type: array
          description: Sorted by partition and offset. The last records of several partitions are sorted by time.
          items:
            type: object
            required: [partition, offset, time, key, value]
            properties:
              partition: {type: integer}
              offset: {type: integer}
              time: {type: string, format: date-time}
              key: {$ref: "#/components/schemas/Bytes"}
              value: {$ref: "#/components/schemas/Bytes"}
              headers: {$ref: "#/components/schemas/NewRecord/properties/headers"}
              transaction: {enum: [committed, aborted, open, unknown], description: "Missing outside of a transaction. It is unknown only behind an open transaction, if its marker is too far away."}
              held_back: {type: boolean, description: "A consumer with read_committed will get it, but only after an earlier transaction has ended."}
        earlier: {type: integer, description: "The parameter before of the previous page. Missing at the start, and for several partitions."}
        later: {type: integer, description: "The parameter offset of the next page. Missing at the end, and for several partitions."}
        incomplete: {type: boolean, description: "The page may lack records, because it reads only about 32 MiB. Continue with earlier or later."}
        topic_deleted: {type: boolean, description: See the parameter event.}
    PartitionOffsets:
      type: object
      required: [partition, log_start_offset, last_stable_offset, high_watermark, open_transactions]
      properties:
        partition: {type: integer}
        log_start_offset: {type: integer}
        last_stable_offset: {type: integer, description: A consumer with read_committed gets only the records before it.}
        high_watermark: {type: integer, description: Other consumers get the records before it.}
        open_transactions:
          type: array
          description: Those with records in the partition, in the order of their first offsets.
          items:
            type: object
            required: [producer_id, first_offset]
            properties:
              producer_id: {type: integer}
              first_offset: {type: integer}
              transactional_id: {type: string, description: Missing if no coordinator reports the transaction. So is age_ms.}
              age_ms: {type: integer, minimum: 0}
    NewRecord:
      type: object
      properties:
        partition: {type: integer}
        offset: {type: integer, description: Ignored in a request.}
        time: {type: string, format: date-time}
        key: {$ref: "#/components/schemas/Bytes"}
        value: {$ref: "#/components/schemas/Bytes"}
        headers: {type: array, items: {type: object, required: [key, value], properties: {key: {type: string}, value: {$ref: "#/components/schemas/Bytes"}}}}
    Bytes:
      description: Text, or an object with the bytes in Base64 if they are not UTF-8.
      anyOf:
        - {type: [string, "null"]}
        - {type: object, required: [base64], properties: {base64: {type: string}}}
    NewRule: {type: object, required: [rule], properties: {rule: {type: string}}}
    Rule:
      type: object
      required: [rule, description, seen, matched, fired, no_effect, held]
      properties:
        rule: {type: string, description: The rule in its canonical form.}
        description: {type: string}
        name: {type: string}
        observer: {type: boolean, description: "True for the action observe. Such a rule is no fault: fired is its number of matches, and may stay 0."}
        shared: {type: boolean, description: "It is a rule of the suite, such as those of --drop-acks. Only GET /faults has this field."}
        seen: {type: integer, minimum: 0, description: Requests of its API.}
        matched: {type: integer, minimum: 0, description: "Of them, those that the rule matches."}
        fired: {type: integer, minimum: 0}
        no_effect: {type: integer, minimum: 0, description: How often the rule should have fired, but there was no response to change.}
        held: {type: integer, minimum: 0, description: Requests and responses that wait until the rule is released.}
        near_miss: {type: string, description: "Why it has not fired yet."}
        closest: {type: string, description: "What the client probably meant, such as topic=orders."}
    Event:
      type: object
      description: |
        One attempt to write a batch, or another request that a fault rule applied to. For the latter, the
        fields about a batch are -1 or missing. Without a producer id, producer_id, epoch and sequences
        are -1.
      required: [number, time, kind, api, node, connection, client, partition, producer_id, epoch, first_sequence, last_sequence, records, crc, attempt, result, response]
      properties:
        number: {type: integer, minimum: 1}
        time: {type: string, format: date-time}
        kind: {type: string, enum: [batch, request]}
        api: {type: string}
        node: {type: integer, description: The id of the broker that the client asked.}
        connection: {type: integer}
        client: {type: string, description: "The client id, empty for none."}
        topic: {type: string}
        partition: {type: integer}
        producer_id: {type: integer}
        epoch: {type: integer}
        first_sequence: {type: integer}
        last_sequence: {type: integer}
        records: {type: integer}
        crc: {type: integer, description: "The checksum of the batch. Without a producer id, a retry has the same."}
        attempt: {type: integer, description: "1 for the first attempt to write the batch."}
        result: {$ref: "#/components/schemas/Result"}
        response: {$ref: "#/components/schemas/Response"}
        rules: {type: array, description: "The fault rules that fired, in canonical form.", items: {type: string}}
    Result:
      type: object
      description: What the broker did.
      required: [outcome, base_offset]
      properties:
        outcome: {type: string, enum: [not_received, unknown, accepted, duplicate, out_of_order, fenced, rejected, processed]}
        base_offset: {type: integer, description: -1 unless accepted or a duplicate.}
        reason: {type: string}
    Response:
      type: object
      description: The response that the client got.
      required: [status, code, base_offset]
      properties:
        status: {type: string, enum: [returned, connection_closed, dropped, not_requested]}
        code: {type: integer, description: "Kafka's error code, 0 unless a response was returned."}
        error: {type: string, description: "Its name, NONE for 0."}
        base_offset: {type: integer}
    Overview:
      type: object
      required: [state, headline, meaning, todo, open, topics, passed, groups, notes, limits, list, examples]
      properties:
        state: {$ref: "#/components/schemas/State"}
        headline: {$ref: "#/components/schemas/Statement"}
        meaning: {type: string, description: Explains the headline. Empty without topics.}
        todo:
          type: array
          description: The fixes for the findings, and all else that keeps the run from passing.
          items:
            type: object
            required: [label, text]
            properties:
              label: {$ref: "#/components/schemas/Statement"}
              text: {type: string}
              about: {type: string, description: Names the clients and topics.}
        suite: {type: string, description: "Says that --drop-acks is on, and what it has tested. Missing without that flag."}
        open: {type: boolean, description: The final verdict may say more.}
        topics:
          type: array
          description: The worst first.
          items:
            type: object
            properties:
              verdict: {$ref: "#/components/schemas/TopicVerdict"}
              look: {$ref: "#/components/schemas/Look"}
              sign: {type: string}
              headline: {type: string, description: What follows the topic's name in the text of the verdict.}
              counts: {type: string, description: The counts of the verdict in words.}
              problems: {type: string, description: How many records have which finding.}
              passed: {type: boolean, description: "It has committed records, and neither a finding nor a doubt."}
              pictures: {type: array, description: One for each finding., items: {oneOf: [{$ref: "#/components/schemas/Picture"}, {type: "null"}]}}
        passed: {type: string, description: The heading of the topics that have passed.}
        groups: {type: array, items: {$ref: "#/components/schemas/GroupVerdict"}}
        notes: {type: array, items: {type: string}}
        limits: {$ref: "#/components/schemas/Limits"}
        list:
          type: object
          properties:
            rows: {type: array, description: "At most 200, the newest first.", items: {$ref: "#/components/schemas/Batch"}}
            newer: {type: integer, description: Matching batches after until.}
            older: {type: integer, description: Matching batches before the last row.}
            topics: {type: array, description: The topics of all stored events., items: {type: string}}
            last_event: {type: integer}
            forgotten: {type: integer, description: Events that are no longer stored.}
        featured: {type: object, properties: {key: {type: string}, title: {type: string}, picture: {$ref: "#/components/schemas/Picture"}, folded: {type: boolean, description: "It is a duplicate, and the findings already draw those."}}}
        examples: {type: array, items: {type: object, properties: {title: {type: string}, picture: {$ref: "#/components/schemas/Picture"}}}}
    Look: {type: string, enum: [bad, waiting, warn, plain, good, retry]}
    Statement: {type: object, required: [look, text], properties: {look: {$ref: "#/components/schemas/Look"}, text: {type: string}}}
    Batch:
      type: object
      description: A batch with all attempts to write it, or another request that a fault rule applied to.
      required: [key, number, time, name, attempts]
      properties:
        key: {type: string}
        number: {type: integer, description: Of its first event.}
        time: {type: string, format: date-time}
        name: {type: string, description: "The partition, or the API."}
        records: {type: string}
        attempts: {type: array, items: {type: object, properties: {result: {$ref: "#/components/schemas/Statement"}, response: {type: string}}}}
        more_attempts: {type: integer}
        transaction: {type: string, description: Missing unless the batch is stored in a transaction., enum: [open, committed, aborted]}
        remark: {$ref: "#/components/schemas/Statement", description: "The worst finding about its records, or else pending or doubt. Missing if there is none."}
        can_feature: {type: boolean}
        picture: {$ref: "#/components/schemas/Picture"}
        rules: {type: array, description: Of another request., items: {type: string}}
    Picture:
      type: object
      description: The attempts to write a batch or a record, and what became of it.
      required: [clients, partition, attempts, copies, conclusion]
      properties:
        caption: {type: string}
        clients: {type: string}
        partition: {type: string}
        attempts:
          type: array
          items:
            type: object
            properties:
              omitted: {type: integer, description: Attempts before it that are left out.}
              later_ms: {type: integer}
              why: {type: string}
              action: {type: string}
              numbers: {type: string}
              arrived: {type: boolean}
              way: {type: string}
              result: {$ref: "#/components/schemas/Statement"}
              handling: {type: string}
              broker: {type: string}
              window:
                type: object
                description: The batches that the broker remembers of the producer afterwards.
                properties:
                  producer_id: {type: integer}
                  batches: {type: array, items: {type: object, properties: {first_sequence: {type: integer}, last_sequence: {type: integer}}}}
                  marked: {type: integer, description: The first sequence of this attempt.}
                  has_earlier: {type: boolean}
              response: {type: object, properties: {kind: {type: string, enum: [success, error, lost, none]}, text: {type: string}}}
              rules: {type: array, items: {type: string}}
        copies:
          type: array
          description: Where the log has the records.
          items:
            type: object
            properties: {topic: {type: string}, partition: {type: integer}, offset: {type: integer}, records: {type: integer}, text: {type: string}, event: {type: integer}}
        conclusion: {$ref: "#/components/schemas/Statement"}
    Verdict:
      type: object
      required: [seed, state, topics, result, ok, unfired, text]
      properties:
        result:
          type: string
          description: |
            failed if the state is not_exactly_once, undecided if it is undecided or pending, otherwise passed. With final=true it is also
            failed if a fault rule never fired, or if nothing was produced and no number of records was expected.
          enum: [passed, undecided, failed]
        ok: {type: boolean, description: Whether the result is passed.}
        warnings: {type: array, description: "With test=true, the warnings about a test that has passed.", items: {type: string}}
        needs:
          type: object
          description: If the result is undecided, the flags in decided_by that a running broker cannot take.
          properties:
            identity: {type: boolean, description: "--identity, a flag of the broker."}
            effects: {type: boolean, description: "--input with --effects, flags of a run that starts the program."}
        unfired: {type: array, description: "With final=true, the fault rules that never fired, without observers.", items: {$ref: "#/components/schemas/Rule"}}
        text: {type: string, description: "All of this as the command prints it, for people."}
        seed: {type: integer, minimum: 0, description: The seed of the fault rules.}
        state: {$ref: "#/components/schemas/State"}
        topics: {type: array, items: {$ref: "#/components/schemas/TopicVerdict"}}
        ignored: {type: array, items: {type: string}, description: The topics with batches that were not judged.}
        notes: {type: array, items: {type: string}, description: "What is worth knowing about the run, such as a declared topic that stayed empty."}
        groups: {type: array, description: What each consumer group did with each topic that it read., items: {$ref: "#/components/schemas/GroupVerdict"}}
        cluster:
          type: object
          description: What happened to the brokers. Missing if none crashed and no leader moved.
          required: [crashes, leaders_moved]
          properties: {crashes: {type: integer}, leaders_moved: {type: integer, description: "Partitions that another broker took over, counted each time."}}
        suite:
          type: object
          description: What the shared rules have tested. Missing unless this is the verdict of a suite.
          required: [hits, retries, untested]
          properties:
            hits: {type: integer, description: Batches that a shared rule has hit.}
            retries: {type: integer, description: Those of them that their clients have sent again.}
            untested: {type: integer, description: Stored records whose test has ended before a retry.}
            without_acks: {type: integer, description: Batches with acks=0.}
            exempt: {type: integer, description: Batches of ignored clients.}
            spared: {type: integer, description: "Other batches, if no rule hit any."}
        limits: {$ref: "#/components/schemas/Limits"}
    State:
      type: string
      description: |
        not_exactly_once if a finding proves damage, pending if a client may still send a record again, undecided if there is a
        probable duplicate or a doubt that is not excused, otherwise exactly_once.
        The state of a report is the worst state of its topics. Only if at-least-once is expected,
        the state is at_least_once if there are findings or equal records, and no record is lost.
      enum: [exactly_once, at_least_once, undecided, pending, not_exactly_once]
    TopicVerdict:
      type: object
      required: [topic, seed, state, pending, counts, totals, findings]
      properties:
        topic: {type: string}
        deleted: {type: boolean, description: The topic was deleted. The verdict is from right before.}
        seed: {type: integer, minimum: 0}
        state: {$ref: "#/components/schemas/State"}
        pending: {type: integer, minimum: 0, description: "Records that a client may still send again, or that are in an open transaction."}
        expected: {type: integer, minimum: 0, description: The expected number of records.}
        counts: {$ref: "#/components/schemas/Counts"}
        totals: {$ref: "#/components/schemas/Totals"}
        findings: {type: array, description: "The first 1000, the worst kind first.", items: {$ref: "#/components/schemas/Finding"}}
        doubts: {type: array, description: What would make exactly_once untrue., items: {$ref: "#/components/schemas/Doubt"}}
        decided_by: {type: string, description: What would prove or refute the probable duplicates of an undecided topic.}
        notes: {type: array, description: Observations that are not findings., items: {type: string}}
        limits: {$ref: "#/components/schemas/Limits"}
    Doubt:
      type: object
      required: [kind, records, text, decided_by]
      properties:
        kind: {type: string, enum: [equal_records, replaced, aborted, waited, unheard, read_again, passed, acks_0, before_restart, sequence_gap]}
        records: {type: integer, minimum: 0}
        text: {type: string, description: What would make exactly_once untrue.}
        decided_by: {type: string, description: What would answer the question.}
        excused: {type: boolean, description: The doubt counts only in a strict verdict.}
    GroupVerdict:
      type: object
      required: [group, topic, consumed, read_again, skipped, lag]
      properties:
        group: {type: string}
        topic: {type: string}
        consumed: {type: integer, minimum: 0, description: "Records that the group was sent, each counted once."}
        read_again: {type: integer, minimum: 0, description: Records that it was sent more than once.}
        why: {type: string, description: Why it read them again.}
        skipped: {type: integer, minimum: 0, description: Records that it went past and was never sent.}
        lag: {type: integer, minimum: 0, description: "Records after its committed offsets. For a share group, those that it has neither accepted nor rejected."}
        share: {type: boolean, description: It is a share group.}
        rejected: {type: integer, minimum: 0, description: Records that a share group has rejected.}
    Limits: {type: array, description: What the verdict does not cover., items: {type: string}}
    Counts:
      type: object
      required: [records, batches, aborted, duplicates, out_of_order, fenced, rejected, not_received, responses_lost, false_errors, not_requested, producers]
      properties:
        records: {type: integer, minimum: 0, description: Appended.}
        batches: {type: integer, minimum: 0, description: Appended.}
        aborted: {type: integer, minimum: 0, description: Records appended in transactions that were aborted.}
        duplicates: {type: integer, minimum: 0, description: Retries that the broker recognized. Nothing was appended.}
        out_of_order: {type: integer, minimum: 0, description: Rejected with OUT_OF_ORDER_SEQUENCE_NUMBER.}
        fenced: {type: integer, minimum: 0, description: Rejected with INVALID_PRODUCER_EPOCH.}
        rejected: {type: integer, minimum: 0, description: Rejected with another error.}
        not_received: {type: integer, minimum: 0, description: Never reached the broker because of a fault rule.}
        unknown: {type: integer, minimum: 0, description: "A real cluster did not respond, and its log could not be read."}
        responses_lost: {type: integer, minimum: 0, description: Responses to stored batches that did not reach the client.}
        false_errors: {type: integer, minimum: 0, description: Errors that were returned for stored batches.}
        not_requested: {type: integer, minimum: 0, description: Sent with acks=0.}
        producers: {type: integer, minimum: 0, description: Producer ids.}
    Totals:
      type: object
      description: The number of records for each kind of finding.
      properties:
        falsely_acknowledged: {type: integer, minimum: 1}
        missing: {type: integer, minimum: 1}
        skipped: {type: integer, minimum: 1}
        duplicated: {type: integer, minimum: 1}
        probably_duplicated: {type: integer, minimum: 1}
        committed_twice: {type: integer, minimum: 1}
        never_committed: {type: integer, minimum: 1}
        unconfirmed: {type: integer, minimum: 1}
        commit_unconfirmed: {type: integer, minimum: 1}
        wrong_count: {type: integer, minimum: 1}
        reordered: {type: integer, minimum: 1}
    Finding:
      type: object
      required: [kind, records, copies, text, advice]
      properties:
        kind: {type: string, enum: [falsely_acknowledged, missing, skipped, duplicated, probably_duplicated, committed_twice, never_committed, unconfirmed, commit_unconfirmed, wrong_count, reordered]}
        records: {type: integer, minimum: 1, description: The number of records. Adjacent records with the same finding are merged.}
        first: {type: string, description: "The first record by key, or by value where there is no key, such as key \"o-41\"."}
        last: {type: string, description: The last one if there are several.}
        copies: {type: array, description: "The attempts to write the first record, in the order in which the client sent them. At most 8.", items: {$ref: "#/components/schemas/Copy"}}
        text: {type: string}
        rule: {type: string, description: The fault rule that caused it.}
        advice: {type: string, description: What to do. Empty for a wrong count that other findings explain.}
        guess: {type: boolean, description: "The run may be right, because the finding rests on an assumption. The text then says probably."}
        tests: {type: array, items: {type: string}, description: The tests that were running when the damage was done.}
        earlier_tests: {type: array, items: {type: string}, description: Other tests that were running when the record was first sent.}
    Copy:
      type: object
      required: [time, client, connection, partition, offset, producer_id, epoch, sequence, response]
      properties:
        time: {type: string, format: date-time, description: When the request arrived.}
        client: {type: string}
        connection: {type: integer}
        partition: {type: integer}
        offset: {type: integer, description: -1 if the record was not stored.}
        producer_id: {type: integer, description: -1 for a client without idempotence.}
        epoch: {type: integer}
        sequence: {type: integer}
        response: {type: string, description: "success, Kafka's name for the error, connection_closed, dropped, or not_requested (acks=0)."}
        rule: {type: string, description: The fault rules that fired on this attempt.}
