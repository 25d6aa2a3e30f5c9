// Package encryption tests key packages, changed keys and silent messages on whole nodes.
package encryption
