package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrInvalid matches every error about the content of a configuration (exit code 78).
var ErrInvalid = errors.New("invalid configuration")

// Layer is a kind of source for values.
type Layer int

// Layers in ascending order of precedence.
const (
	Default Layer = iota
	DevDefault
	File
	Env
	Flag
)

// Source is the source of a value.
type Source struct {
	Layer Layer
	Name  string // path of the file, name of the variable, or the flag as written
	Line  int    // line in the file
}

// String returns the place where an operator can change the value.
func (s Source) String() string {
	switch s.Layer {
	case DevDefault:
		return "--dev"
	case File:
		if s.Line > 0 {
			return fmt.Sprintf("%s:%d", s.Name, s.Line)
		}
		return s.Name
	case Env, Flag:
		return s.Name
	}
	return "default"
}

// Error is an error in a configuration.
type Error struct {
	Source Source
	Key    string // "" if the error does not belong to a single key
	Msg    string
}

// Error returns the source, the key and the message in one line.
func (e *Error) Error() string {
	s := e.Source.String()
	if e.Key != "" && !strings.Contains(s, e.Key) {
		s += ": " + e.Key
	}
	return s + ": " + e.Msg
}

// Is reports true for ErrInvalid.
func (e *Error) Is(target error) bool { return target == ErrInvalid }

// HasFault reports whether err, which may be joined from several, contains an Error whose key matches.
func HasFault(err error, matches func(key string) bool) bool {
	if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined {
		return slices.ContainsFunc(joined.Unwrap(), func(err error) bool { return HasFault(err, matches) })
	}
	fault, isFault := errors.AsType[*Error](err)
	return isFault && matches(fault.Key)
}
