package support

import "time"

// Desk is the configuration of a support desk.
type Desk struct {
	Namespace string        // also the name of the desk
	Origins   []string      // sites that may show the panel
	Keep      time.Duration // a conversation is erased after this time without a message
	Secrets   [][]byte      // each verifies the identities that the site signs; none = all visitors are anonymous
}
