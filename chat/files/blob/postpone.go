package blob

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/owner"
)

// An original and its copies can share a bucket. A cluster that does not own an object commits its name instead
// of deleting it. It reads the markers before each page of deletions, since another cluster may have taken over.

func (s *Store) objectOf(v *owner.View, k command.FileKey) command.Object {
	ns := k.Room.NS
	subject := owner.NamespaceSubject(v.Self, ns, s.cfg.Records.Placement(ns))
	return command.Object{NS: ns, Name: Name(k, false), Subject: subject}
}

// postponeForeign commits the objects of due files that this cluster does not own. It clears InBucket of these files,
// so that the caller drops only their records.
func (s *Store) postponeForeign(ctx context.Context, due []storage.File) error {
	if s.cfg.Owners == nil || !slices.ContainsFunc(due, func(f storage.File) bool { return f.InBucket }) {
		return nil
	}
	v, err := s.cfg.Owners.Look(ctx)
	if err != nil {
		return err
	}
	var page command.PostponeDeletions
	var postponed []*storage.File
	for i, f := range due {
		o, isOwn := s.objectOf(v, f.Key), v.OwnsUploads()
		if f.IsInherited {
			isOwn = v.OwnsNamespace(o.Subject)
		}
		if f.InBucket && !isOwn {
			page.Objects, postponed = append(page.Objects, o), append(postponed, &due[i])
		}
	}
	if len(postponed) == 0 {
		return nil
	}
	if err := s.commit(ctx, &page); err != nil {
		return err
	}
	for _, f := range postponed {
		f.InBucket = false
	}
	return nil
}

// errMustWait ends a pass over the postponed objects.
var errMustWait = errors.New("this node may delete no postponed object now")

// deletePostponed deletes the postponed objects that this cluster owns by now, while this node leads.
func (s *Store) deletePostponed(ctx context.Context) error {
	if s.cfg.Owners == nil || !s.cfg.Cluster.IsLeader() {
		return nil
	}
	var v *owner.View
	var page []command.Object
	err := s.cfg.Records.EachPostponed(func(o command.Object) (err error) {
		if v == nil {
			if v, err = s.lookWithTimeout(ctx); err != nil {
				return err
			}
			if !v.IsOwner() || !s.cfg.Cluster.IsLeader() {
				return errMustWait
			}
		}
		if v.OwnsNamespace(o.Subject) || s.hasLeft(o.NS) {
			page = append(page, o)
		}
		if len(page) == dropPage {
			err = s.deletePage(ctx, v, page)
			v, page = nil, nil
		}
		return err
	})
	switch {
	case errors.Is(err, errMustWait):
		return nil
	case err != nil || len(page) == 0:
		return err
	}
	return s.deletePage(ctx, v, page)
}

func (s *Store) lookWithTimeout(ctx context.Context) (*owner.View, error) {
	ctx, cancel := context.WithTimeout(ctx, deleteTime)
	defer cancel()
	return s.cfg.Owners.Look(ctx)
}

// hasLeft reports whether a namespace has moved for good. Its new cluster has taken the postponed deletions along.
func (s *Store) hasLeft(ns string) bool {
	p := s.cfg.Records.Placement(ns)
	return p.State == command.NamespaceMoved && p.IsDropped
}

// deletePage deletes postponed objects, and then their records. An object that the bucket keeps also keeps its record.
func (s *Store) deletePage(ctx context.Context, v *owner.View, page []command.Object) error {
	deleting, cancel := context.WithTimeout(ctx, deleteTime)
	defer cancel()
	done := command.PostponeDeletions{AreDone: true}
	var mu sync.Mutex // for done
	var deletions errgroup.Group
	deletions.SetLimit(deleters)
	for _, o := range page {
		deletions.Go(func() error {
			if v.OwnsNamespace(o.Subject) {
				for _, name := range []string{o.Name, o.Name + thumbSuffix} {
					if err := ignoreMissing(s.cfg.Bucket.Delete(deleting, name)); err != nil {
						return err
					}
				}
			}
			mu.Lock()
			defer mu.Unlock()
			done.Objects = append(done.Objects, o)
			return nil
		})
	}
	failed := deletions.Wait()
	if len(done.Objects) == 0 {
		return failed
	}
	return errors.Join(failed, s.commit(ctx, &done))
}

// ImportsToBucket reports whether an imported file goes to the bucket. An import chooses its ids, so the name of the
// object may be in use by another cluster, or wait for its deletion. Such a file goes to the disks.
func (s *Store) ImportsToBucket(ctx context.Context, k command.FileKey) (bool, error) {
	if s.cfg.Owners == nil {
		return s.InBucket(), nil
	}
	if _, found, err := s.cfg.Records.HasFile(k); found || err != nil { // a repeat, which must have the same bytes
		f, _, readErr := s.cfg.Records.File(k)
		return f.InBucket, errors.Join(err, readErr)
	}
	v, err := s.cfg.Owners.Look(ctx)
	if err != nil {
		return false, fmt.Errorf("read the owner of the bucket: %w", err)
	}
	o := s.objectOf(v, k)
	isPostponed, err := s.cfg.Records.IsPostponed(o.NS, o.Name)
	return v.OwnsNamespace(o.Subject) && !isPostponed, err
}
