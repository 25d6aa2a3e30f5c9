// Package packages tests the output of `make package` with real systemd, runc and the API server of Kubernetes. It
// contains only tests.
//
// `make test-packages` runs them as root, in network and mount namespaces of their own.
package packages
