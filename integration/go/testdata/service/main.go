// A service that ships common modules, in their versions of August 2026.
package main

import (
	_ "cloud.google.com/go/iam"
	_ "github.com/dustin/go-humanize"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/prometheus/client_golang/prometheus"
	_ "github.com/spf13/cobra"
	_ "github.com/twmb/franz-go/pkg/kadm"
	_ "go.opentelemetry.io/otel/sdk/log"
	_ "go.uber.org/zap"
	_ "golang.org/x/oauth2"
	_ "google.golang.org/genproto/googleapis/type/money"
	_ "google.golang.org/grpc"
)

func main() {}
