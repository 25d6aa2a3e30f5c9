package support

// Desk is the configuration of a support desk.
type Desk struct {
	Namespace string   // also the name of the desk
	Origins   []string // sites that may show the panel
	Secrets   [][]byte // each verifies the identities that the site signs; none = all visitors are anonymous
}
