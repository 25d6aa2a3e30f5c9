// Package logging changes the standard logger during initialisation, as a package of a program may.
package logging

import "log"

func init() { log.SetPrefix("shop: ") }
