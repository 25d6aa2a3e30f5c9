package quota

// Holders returns the number of stored holders.
func (q *Quotas) Holders() (n int) {
	for i := range q.shards {
		q.shards[i].mu.Lock()
		n += len(q.shards[i].holders)
		q.shards[i].mu.Unlock()
	}
	return n
}
