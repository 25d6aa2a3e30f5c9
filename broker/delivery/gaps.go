package delivery

// sentGap is a gap on me/sync that the client may not have received. It is sent at QoS 0, so only the PUBACK of a later
// delivery proves that it has arrived. Until then it is a lag of the stored session.
type sentGap struct {
	from   uint64 // its first seq
	before uint64 // number of the window's first slot after it
}

// noteGap records that a gap from the given seq on was just sent.
func (w *worker) noteGap(cur *cursor, from uint64) {
	if cur.qos == 0 || !cur.client.KeepsPosition() {
		return
	}
	d, top := cur.change(), cur.client.window.top
	if last := len(d.gaps) - 1; last >= 0 && d.gaps[last].before == top {
		d.gaps[last].from = min(d.gaps[last].from, from)
	} else {
		d.gaps = append(d.gaps, sentGap{from: from, before: top})
	}
	w.mayLag(cur)
}

// lowestWithGaps returns the lowest of seq and the starts of the gaps that may not have arrived. It forgets the others.
func (cur *cursor) lowestWithGaps(seq uint64) uint64 {
	d := cur.details
	if d == nil {
		return seq
	}
	for len(d.gaps) > 0 && d.gaps[0].before < cur.client.window.base {
		d.gaps = d.gaps[1:]
	}
	for _, g := range d.gaps {
		seq = min(seq, g.from)
	}
	return seq
}
