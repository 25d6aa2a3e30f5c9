// Package disktest fills disks for tests.
package disktest
