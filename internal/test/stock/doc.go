// Package stock tests real nodes with client libraries from Maven Central and PyPI. It contains only tests.
//
// They run only with MADANG_TEST_CLIENTS=1. `make test-clients` installs the libraries into bin/clients and sets it.
package stock
