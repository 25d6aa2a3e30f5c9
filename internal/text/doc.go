// Package text has the rules for text that people write, so that names, searches, reactions and mentions agree on them:
//
//	Fold                 the form in which searches compare texts
//	Emoji, SameEmoji     one form for each reaction
//	Fits, First          limits in characters as people count them
//	ValidName            whether people can read a name
//	SameID, NamesBroker  whether a name imitates another
//	WholeJSON            JSON that strict parsers accept
//	CheckJSON            why a text is not JSON
package text
