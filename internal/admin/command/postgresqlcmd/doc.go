// Package postgresqlcmd declares the commands that create, adopt, promote, rebuild and restart a PostgreSQL database.
package postgresqlcmd
