package kfake

import (
	"fmt"
	"io"
	"log"
	"strings"

	"github.com/fencepostmq/fencepost/kafkatest"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// A LogLevel is the severity of a line, or the last severity that a logger writes.
type LogLevel int8

// The levels, from the fewest lines to the most.
const (
	LogLevelNone LogLevel = iota
	LogLevelError
	LogLevelWarn
	LogLevelInfo
	LogLevelDebug
)

// String returns three letters, such as WRN.
func (l LogLevel) String() string {
	names := []string{"NON", "ERR", "WRN", "INF", "DBG"}
	if l < 0 || int(l) >= len(names) {
		return names[LogLevelNone]
	}
	return names[l]
}

// A Logger gets the log of the brokers, with a format and its arguments as for fmt.Printf. It is called concurrently.
type Logger interface {
	Logf(LogLevel, string, ...any)
}

// BasicLogger returns a logger that writes the lines up to a level.
func BasicLogger(to io.Writer, level LogLevel) Logger {
	return lineLogger{log.New(to, "", log.Ltime|log.Lmicroseconds), level}
}

type lineLogger struct {
	out  *log.Logger
	last LogLevel
}

func (l lineLogger) Logf(level LogLevel, format string, args ...any) {
	if level <= l.last {
		l.out.Printf("[%s] %s", level, fmt.Sprintf(format, args...))
	}
}

// WithLogger sets the logger. By default nothing is logged.
func WithLogger(logger Logger) Opt {
	var cores []zapcore.Core
	for level := LogLevelError; level <= LogLevelDebug; level++ {
		encoder := zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "message"})
		only := zap.LevelEnablerFunc(func(l zapcore.Level) bool { return levelOf(l) == level })
		cores = append(cores, zapcore.NewCore(encoder, zapcore.AddSync(levelWriter{logger, level}), only))
	}
	return With(kafkatest.Log(zap.New(zapcore.NewTee(cores...))))
}

func levelOf(l zapcore.Level) LogLevel {
	switch l {
	case zap.DebugLevel:
		return LogLevelDebug
	case zap.InfoLevel:
		return LogLevelInfo
	case zap.WarnLevel:
		return LogLevelWarn
	}
	return LogLevelError
}

// A levelWriter passes lines of one level to a Logger.
type levelWriter struct {
	logger Logger
	level  LogLevel
}

func (w levelWriter) Write(line []byte) (int, error) {
	w.logger.Logf(w.level, "%s", strings.TrimSpace(string(line)))
	return len(line), nil
}
