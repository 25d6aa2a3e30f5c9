package turns

// Backlog is a queue whose owners take turns. So the burst of one owner delays the item of another owner by at most one
// item. The zero value is empty. It is not safe for concurrent use.
type Backlog[K comparable, V any] struct {
	items  map[K][]V // oldest first
	owners []K       // the next one first

	hadBurst bool // items has had more than burstOwners keys
}

const burstOwners = 64

// Push adds an item after the other items of its owner.
func (b *Backlog[K, V]) Push(owner K, item V) {
	if b.items == nil {
		b.items = map[K][]V{}
	}
	if b.items[owner] == nil {
		b.owners = append(b.owners, owner)
		b.hadBurst = b.hadBurst || len(b.owners) > burstOwners
	}
	b.items[owner] = append(b.items[owner], item)
}

// Pop removes the next item. It returns the zero value if none waits.
func (b *Backlog[K, V]) Pop() (item V) {
	if len(b.owners) == 0 {
		return item
	}
	owner := b.owners[0]
	waiting := b.items[owner]
	item, waiting[0], b.owners = waiting[0], item, b.owners[1:]
	switch {
	case len(waiting) > 1:
		b.items[owner], b.owners = waiting[1:], append(b.owners, owner)
	case len(b.owners) > 0 || !b.hadBurst:
		delete(b.items, owner)
	default:
		*b = Backlog[K, V]{} // a map keeps the memory of its largest size
	}
	return item
}
