// Package arch tests the structure of the program that DESIGN.md describes: which packages may import which others,
// and what no file may contain. It contains only tests.
package arch
