package calls

import (
	"github.com/madang-chat/madang/protocol/problem"
)

// CheckTime returns a refusal for a time that is not in milliseconds since the epoch. name is that of its param.
// Read in the other unit, such a time is one since 2001; as milliseconds it is in 1970, or thousands of years away.
func CheckTime(name string, t int64) *problem.Problem {
	unit, ms := "", int64(0)
	switch {
	case t >= 1e9 && t < 1e10:
		unit, ms = "seconds", t*1000
	case t >= 1e15 && t < 4e15:
		unit, ms = "microseconds", t/1000
	case t >= 1e18 && t < 4e18:
		unit, ms = "nanoseconds", t/1e6
	default:
		return nil
	}
	return problem.New(problem.BadPayload, "%s is in milliseconds since the epoch, and %d is in %s: send %d.", name, t, unit, ms)
}

// checkSpan checks the times between which a history or a search looks.
func checkSpan(from, until int64) *problem.Problem {
	if from < 0 || until < 0 {
		return problem.New(problem.BadPayload, "from_ts and until_ts must be milliseconds since the epoch, and not negative.")
	}
	if p := CheckTime("from_ts", from); p != nil {
		return p
	}
	return CheckTime("until_ts", until)
}
