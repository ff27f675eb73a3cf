// Package mysql has the built-in spout and bolt for MySQL and MariaDB.
package mysql
