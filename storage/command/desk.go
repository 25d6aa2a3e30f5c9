package command

// Names that the replicated state shares with the support desk.
const (
	SupportUser   = "svc~support" // owns the rooms of a desk
	VisitorPrefix = "visitor."    // begins the name of a visitor
)
