package servertest

import (
	"fmt"
	"net/url"
)

// JDBC returns the URL of a database of User for a JDBC driver.
func JDBC(driver, database string) string {
	u, _ := url.Parse(database)
	password := url.QueryEscape(Password)
	if driver == "mariadb" { // it does not decode values
		password = Password
	}
	return fmt.Sprintf("jdbc:%s://%s%s?password=%s&user=%s", driver, u.Host, u.Path, password, User)
}
