// Package pushes tests who gets a push for a message, and when. Whole nodes send to the mocks of package pushtest, in
// simulated time.
package pushes
