package owner

import (
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	checkName = "check"
	// checkListings is the number of listings, a second apart, because some servers list a new object late.
	checkListings = 3
)

// ErrUnlisted means that a place accepts objects, but does not list them.
var ErrUnlisted = errors.New("the bucket does not list an object that was just written to it; " +
	"use a URL of the form https://HOST/BUCKET/PREFIX, whose host does not contain the bucket")

// CheckAccess returns an error unless this process can list, write and delete in a place.
func CheckAccess(ctx context.Context, p Place) error {
	if err := writeAndList(ctx, p); err != nil {
		return err
	}
	return p.Delete(ctx, path.Join(markersDir, checkName))
}

// CheckListing returns an error unless a place lists an object that was just written. It needs no right to delete.
func CheckListing(ctx context.Context, p Place) error {
	err := writeAndList(ctx, p)
	if err == nil {
		_ = p.Delete(ctx, path.Join(markersDir, checkName)) // readers skip an object that stays
	}
	return err
}

func writeAndList(ctx context.Context, p Place) error {
	if err := p.Put(ctx, path.Join(markersDir, checkName), strings.NewReader(""), 0); err != nil {
		return err
	}
	for i := range checkListings {
		if i > 0 && !clock.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
		isListed := false
		err := p.List(ctx, markersDir, func(name string, _ int64, _ time.Time) { isListed = isListed || name == checkName })
		if err != nil || isListed {
			return err
		}
	}
	return ErrUnlisted
}
