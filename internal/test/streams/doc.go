// Package streams tests messages that grow on whole nodes.
package streams
