package realdata

import (
	"path"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// A product is a kind of database.
type product struct {
	name    string
	schemes []string // of its URLs, the usual one first
	port    string   // the usual one, or ""
	socket  string   // a part of the usual name of its unix socket, or ""
	recipe  string   // how each run gets its own; "" if the sweep copies it
}

const otherRecipe = "see fencepost docs databases#other-databases"

// inFile stands for SQLite and H2. They have no server, so no connection shows whether the program uses them.
var inFile = new(product)

// redis has copies as a dependency, and a recipe for the cases without one.
var redis = &product{name: "Redis", schemes: []string{"redis", "rediss", "valkey", "valkeys"}, port: "6379", socket: "redis", recipe: "see fencepost docs databases#redis"}

var products = []*product{
	{name: "PostgreSQL", schemes: dependency.SchemesOf("PostgreSQL"), port: "5432", socket: ".s.PGSQL."},
	{name: "MySQL", schemes: dependency.SchemesOf("MySQL"), port: "3306", socket: "mysql"},
	redis,
	{name: "MongoDB", schemes: []string{"mongodb"}, port: "27017", socket: "mongodb", recipe: "see fencepost docs databases#mongodb"},
	{name: "ClickHouse", schemes: []string{"clickhouse"}, port: "8123", recipe: "see fencepost docs databases#clickhouse"},
	{name: "Elasticsearch or OpenSearch", schemes: []string{"elasticsearch", "opensearch"}, port: "9200", recipe: otherRecipe},
	{name: "SQL Server", schemes: []string{"sqlserver", "mssql"}, port: "1433", recipe: otherRecipe},
	{name: "Oracle", schemes: []string{"oracle"}, port: "1521", recipe: otherRecipe},
	{name: "Cassandra", schemes: []string{"cassandra"}, port: "9042", recipe: otherRecipe},
	{name: "CockroachDB", schemes: []string{"cockroachdb"}, port: "26257", recipe: otherRecipe},
	{name: "Neo4j", schemes: []string{"neo4j", "bolt"}, port: "7687", recipe: otherRecipe},
}

// find returns nil if no product fits.
func find(fits func(*product) bool) *product {
	if i := slices.IndexFunc(products, fits); i >= 0 {
		return products[i]
	}
	return nil
}

func byName(name string) *product { return find(func(p *product) bool { return p.name == name }) }

func byScheme(scheme string) *product {
	return find(func(p *product) bool { return slices.Contains(p.schemes, scheme) })
}

func byPort(port string) *product {
	return find(func(p *product) bool { return p.port != "" && p.port == port })
}

func bySocket(socket string) *product {
	return find(func(p *product) bool { return p.socket != "" && strings.Contains(path.Base(socket), p.socket) })
}

// byProcess returns the product of a process such as valkey-server, mariadbd or mongod.
func byProcess(name string) *product {
	begins := func(scheme string) bool { return strings.HasPrefix(name, strings.TrimSuffix(scheme, "db")) }
	return find(func(p *product) bool { return p.socket != "" && slices.ContainsFunc(p.schemes, begins) })
}

// byVariable returns the product in the name of a variable such as REDIS_PORT or MONGO_PORT. It knows only those without copies, because the
// others show themselves in a response.
func byVariable(name string) *product {
	return find(func(p *product) bool { return p.recipe != "" && p.isNamedIn(name) })
}

func (p *product) isNamedIn(name string) bool {
	return strings.Contains(strings.ToLower(name), strings.TrimSuffix(p.schemes[0], "db"))
}
