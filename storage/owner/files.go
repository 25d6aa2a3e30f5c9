package owner

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/since"
)

// All namespaces of a cluster share one subject for their files, so a thousand of them need one marker. A restore keeps
// that subject. A move gives the namespace a subject of its own, which each copy of the old cluster can compute.

// fileSubjects returns the subjects that the files of a cluster have had. The last one is the present.
func fileSubjects(c storage.ClusterIdentity) []string {
	return append([]string{c.Origin()}, c.Lineage.Subjects...)
}

func namespacePrefix(subject, ns string) string {
	return fmt.Sprintf("%.8x-", sha256.Sum256([]byte(subject+"/"+ns)))
}

// NamespaceSubject returns the subject that a namespace has once it has moved away from a cluster. A namespace that is
// being deleted has its next creation already, so the result is then a prefix of the subjects of all its creations.
func NamespaceSubject(c storage.ClusterIdentity, ns string, p storage.Placement) string {
	subjects := fileSubjects(c)
	prefix := namespacePrefix(subjects[len(subjects)-1], ns)
	if p.IsDropping {
		return prefix
	}
	return fmt.Sprintf("%s%016x", prefix, p.Creation)
}

// NextLineage returns the lineage of a cluster that begins with the store of the cluster old. movedNamespace is empty
// for a restore.
func NextLineage(s *storage.Store, old storage.ClusterIdentity, movedNamespace string) storage.Lineage {
	next := storage.Lineage{
		BeganAt: clock.UnixMilli(), Subjects: old.Lineage.Subjects,
		HasOldOrigin: old.Lineage.HasOldOrigin || !s.Has(since.ClusterIdentity),
	}
	if movedNamespace == "" {
		return next
	}
	p := s.Placement(movedNamespace)
	if p.Move == old.Lineage.Move { // an interrupted run of this move has come this far
		return old.Lineage
	}
	next.Move, next.MovedFrom = p.Move, old.ID
	next.Subjects = append(next.Subjects, NamespaceSubject(old, movedNamespace, p))
	return next
}

// PresumeForFiles is Keeper.Presume for the bucket of files. A move passes on only what the old cluster owns.
func PresumeForFiles(_ context.Context, v *View) (string, Marker, error) {
	lineage, subjects := &v.Self.Lineage, fileSubjects(v.Self)
	presumed := Marker{Cluster: v.Origin(), Renewed: lineage.BeganAt}
	if lineage.HasOldOrigin {
		presumed.Renewed = neverStill
	}
	for _, subject := range subjects {
		if m, ok := v.Markers.Owner(subject); ok {
			presumed = m
		}
	}
	if presumed.Cluster == lineage.MovedFrom {
		presumed.Cluster = v.Self.ID
	}
	return subjects[len(subjects)-1], presumed, nil
}

// OwnsUploads reports whether this cluster may delete the objects that it has uploaded itself. A predecessor does not
// know them, but any other owner may have inherited them.
func (v *View) OwnsUploads() bool {
	return v.IsOwner() || slices.Contains(v.Self.Predecessors, v.Owner.Cluster)
}

// OwnsNamespace reports whether this cluster may delete all objects of the namespace with a NamespaceSubject.
func (v *View) OwnsNamespace(subject string) bool {
	return v.IsOwner() && !slices.ContainsFunc(v.subjectsWith(subject), func(moved string) bool {
		m, _ := v.Markers.Owner(moved)
		return m.Cluster != v.Self.ID && !slices.Contains(v.Self.Lineage.Subjects, moved)
	})
}

// subjectsWith returns the subjects with a prefix that have an owner.
func (v *View) subjectsWith(prefix string) (subjects []string) {
	for _, m := range v.Markers {
		if m.Since > 0 && strings.HasPrefix(m.Subject, prefix) && !slices.Contains(subjects, m.Subject) {
			subjects = append(subjects, m.Subject)
		}
	}
	return subjects
}
