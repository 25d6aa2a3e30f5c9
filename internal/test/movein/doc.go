// Package movein tests how a team moves in: password links, and imports that can be repeated.
package movein
