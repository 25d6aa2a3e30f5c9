package calls

import (
	"context"

	"github.com/madang-chat/madang/storage/command"
)

// A conditional write has two halves. The read of a record reports its version, which package api puts into the ETag. The
// write passes the versions in If-Match to the log, where Apply compares them.

type (
	versionKey   struct{}
	conditionKey struct{}
)

// WithVersion returns a context in which a read sets *version to that of the record it returns, if that has one.
func WithVersion(ctx context.Context, version *string) context.Context {
	return context.WithValue(ctx, versionKey{}, version)
}

// ReportVersion reports the version of the record from which a read makes its result.
func ReportVersion(ctx context.Context, record interface{ Version() string }) {
	if version, ok := ctx.Value(versionKey{}).(*string); ok {
		*version = record.Version()
	}
}

// WithCondition returns a context in which a call with the option Conditional changes its record only if c holds.
func WithCondition(ctx context.Context, c *command.Condition) context.Context {
	return context.WithValue(ctx, conditionKey{}, c)
}

// addCondition gives a command the condition of the context, if it can have one.
func addCondition(ctx context.Context, cmd command.Command) {
	if c, ok := ctx.Value(conditionKey{}).(*command.Condition); ok {
		if field := command.ConditionOf(cmd); field != nil {
			*field = c
		}
	}
}
