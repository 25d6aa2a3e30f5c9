// Package frozen holds the names, types and defaults that users of the releases depend on.
package frozen
