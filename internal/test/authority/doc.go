// Package authority tests the access rules. Every role tries every operation on every kind of room, over each
// protocol. The results are compared with rules that are written a second time here, independently of the code under
// test.
package authority
