// Package delivery sends the clients of a node what their subscriptions cover: entries of rooms, values of rooms, live
// values, presence, and the answers to their own packets.
//
//	Pool        all deliveries of a node. The broker passes it the changes of the store, live values and presence.
//	Subscriber  one connection. Its reader uses the exported fields and methods, and never waits for a socket.
//	worker      a goroutine for two processors. It owns the cursors and windows of its subscribers, and alone writes to
//	            their sockets. Other goroutines reach it through its inbox.
//	catch-up    two goroutines that read from the disk, so that no worker waits for it.
//
// A subscriber has a cursor in each room that it reads. A live cursor gets new entries from memory, in a sweep of its
// room (sweep.go). A cursor that is behind reads pages from the store (catchup.go). Both send through send.go. For a
// client with a full socket nothing is queued: its cursors stay where they are, and of values it gets the newest later.
//
// A goroutine that holds the lock of a worker's inbox takes no other lock.
package delivery
