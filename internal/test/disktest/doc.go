// Package disktest fills disks, and reads and damages the files of a node, for tests.
package disktest
