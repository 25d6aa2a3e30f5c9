// Package features tests small features on whole nodes: streams, keys for encryption, the hooks of Go programs,
// password links and imports. They share a package, because each test binary with a node takes seconds to link.
package features
