// Package text has the rules for text that people write, so that names, searches, reactions and mentions agree on them:
//
//	Fold                 the form in which searches compare texts
//	Emoji, SameEmoji     one form for each reaction
//	ValidName            whether people can read a name
//	SameID, NamesBroker  whether a name imitates another
//	WholeJSON            JSON that strict parsers accept
package text
