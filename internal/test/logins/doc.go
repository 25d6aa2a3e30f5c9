// Package logins tests who may log in and what they may do, on whole nodes. Every role tries every operation on every
// kind of room, over each protocol, against rules that are written a second time here.
//
// The files rotation_* test the steps of docs/operate/secrets.md under load, and sso_* single sign-on.
package logins
