// Package web has the built-in components for HTTP: a server as a spout, a client as a bolt, a spout for server-sent events, and the bolts
// that send batches: to any server, to OpenSearch and Elasticsearch, and to ClickHouse.
package web
