package main

import (
	"bufio"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
)

var redis struct {
	conn net.Conn
	from *bufio.Reader
}

// askRedis sends a command to the Redis of REDIS_URL, and reports whether the response is 1 or OK.
func askRedis(command string) (bool, error) {
	if redis.conn == nil {
		u, err := url.Parse(os.Getenv("REDIS_URL"))
		check(err)
		redis.conn, err = net.Dial("tcp", u.Host)
		check(err)
		redis.from = bufio.NewReader(redis.conn)
		if password, ok := u.User.Password(); ok {
			_, err = askRedis("AUTH " + password)
			check(err)
		}
	}
	fmt.Fprintf(redis.conn, "%s\r\n", command)
	response, err := redis.from.ReadString('\n')
	if err == nil && strings.HasPrefix(response, "-") {
		err = fmt.Errorf("%s: %s", command, response)
	}
	return response == ":1\r\n" || response == "+OK\r\n", err
}
