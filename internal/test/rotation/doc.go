// Package rotation tests the steps of docs/secrets.md on a cluster under load.
package rotation
