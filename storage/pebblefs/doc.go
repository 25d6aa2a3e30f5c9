// Package pebblefs has the file systems on which the store opens Pebble. They know files, but no keys or records.
//
//	WALGuard         stops the node when the write-ahead log cannot be written
//	WALReader        gives a checkpoint a consistent copy of that log
//	OrderedMarkers   keeps the store whole if the power fails while its MANIFEST is replaced
//	Paced            lets compactions rest, so that they leave the processors to the clients
//	Scratch          keeps all changes in memory, for verifying a store after a replay
//	Sections         reads the files of a store inside a backup
//	Unlocked         leaves no lock file in a directory that is only read
package pebblefs
