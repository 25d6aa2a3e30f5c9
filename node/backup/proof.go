package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// proof records that `madang verify` has restored a moment from a base. It is an empty object, and only its name is
// read. Proofs lie outside of timelinesDir, so releases that do not know them can still delete a whole timeline.
type proof struct {
	baseIndex        uint64
	baseTime, moment int64
}

func (p proof) isFrom(b base) bool { return b.index == p.baseIndex && b.time == p.baseTime }

func (l timeline) proofName(p proof) string {
	return path.Join(proofsDir, l.name, fmt.Sprintf(proofFormat, p.baseIndex, p.baseTime, p.moment))
}

// proofs returns the proofs of a timeline, newest moment first.
func (l timeline) proofs(ctx context.Context) (all []proof, err error) {
	err = l.target.List(ctx, path.Join(proofsDir, l.name), func(name string, _ int64, _ time.Time) {
		var p proof
		_, err := fmt.Sscanf(name, proofFormat, &p.baseIndex, &p.baseTime, &p.moment)
		if err == nil && path.Base(l.proofName(p)) == name {
			all = append(all, p)
		}
	})
	slices.SortFunc(all, func(a, b proof) int { return cmp.Compare(b.moment, a.moment) })
	return all, err
}

// deleteProofs deletes the proofs whose base is older than a time.
func (l timeline) deleteProofs(ctx context.Context, before int64) error {
	all, err := l.proofs(ctx)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(p proof) bool { return p.baseTime >= before })
	return deleteAll(ctx, l.target, all, l.proofName)
}

// RecordProof writes a proof of the moment. Call it after Restore, once the restored store and its files are verified.
func (p *Plan) RecordProof(ctx context.Context) error {
	l, b := p.restored.timeline, p.restored.base
	return l.target.Put(ctx, l.proofName(proof{b.index, b.time, p.at}), strings.NewReader(""), 0)
}

// WithdrawProofs deletes all proofs of the moment's timeline, since its moments share objects.
func (p *Plan) WithdrawProofs(ctx context.Context) error {
	return p.chains[0].timeline.deleteProofs(ctx, math.MaxInt64)
}

// checkProofs puts the newest proved moment that still restores into the next note. It deletes the proofs of damaged
// moments. isNewestIntact says that the newest base and its log were just read back.
func (c *checker) checkProofs(ctx context.Context, bases []base, isNewestIntact bool) error {
	all, err := c.timeline.proofs(ctx)
	if err != nil {
		return err
	}
	for _, p := range all {
		i := slices.IndexFunc(bases, p.isFrom)
		if i < 0 {
			continue
		}
		if isNewestIntact && bases[i] == c.base && p.moment <= c.reached.time {
			c.proof, c.proofListedAt = p, c.listedAt
		} else {
			err = c.checkProof(ctx, p, bases[i])
		}
		if err == nil {
			c.setVerified(p.moment)
		}
		if !errors.Is(err, ErrDamaged) {
			return err
		}
		c.proof = proof{}
		c.setVerified(0)
		c.Logger.Warn("a verified moment of the continuous backup has lost its proof; run `madang verify --at latest`",
			"moment", formatTime(p.moment), "err", err)
		if err = c.Target.Delete(ctx, c.timeline.proofName(p)); err != nil {
			return err
		}
	}
	c.setVerified(0)
	return nil
}

// checkProof reads back a base, and its log up to a proved moment. It reads each object once in a pass, and looks for
// lost objects once an hour.
func (c *checker) checkProof(ctx context.Context, p proof, b base) error {
	if p == c.proof && clock.Since(c.proofListedAt) < minPassPause {
		return nil
	}
	if _, err := c.checkBase(ctx, b); err != nil {
		return err
	}
	ch, err := c.timeline.chainAfter(ctx, b)
	if err != nil {
		return err
	}
	if ch.end < p.moment {
		return fmt.Errorf("%w: it has lost the log after entry %d", ErrDamaged, ch.last)
	}
	if p != c.proof {
		if err := c.readSegments(ctx, (&Plan{at: p.moment}).neededSegments(&ch), func(segment) {}); err != nil {
			return err
		}
	}
	c.proof, c.proofListedAt = p, clock.Now()
	return nil
}

func (t *term) setVerified(moment int64) {
	t.changeState(func(s *command.BackupState) { s.Verified = moment })
}
