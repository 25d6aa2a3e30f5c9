// Package hooks defines the interfaces by which a program extends a node. The built-in passwords (package auth), the
// before-send hook and webhooks implement some of them too. No hook runs in Apply.
//
// The packages below this folder are the built-in hooks and the rules that they share. DESIGN.md lists them.
package hooks
