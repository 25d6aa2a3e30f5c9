package container

// Items that replace metadata. Players take the orientation from the box irot.
var (
	emptyExif = []byte("\x00\x00\x00\x00MM\x00*\x00\x00\x00\x08\x00\x00\x00\x00\x00\x00")
	emptyXMP  = []byte(`<x:xmpmeta xmlns:x="adobe:ns:meta/"/>`)
)

// cleanItems overwrites the Exif and XMP items of a HEIF picture (ISO/IEC 23008-12), and reads its size.
func (p *parser) cleanItems(meta span) {
	p.hasPictures = true
	p.readSize(p.find(meta, "iprp", "ipco"))
	replacements, inMeta := p.metadataItems(p.find(meta, "iinf")), p.find(meta, "idat")

	s := p.find(meta, "iloc")
	version, sizes := p.number(&s, 4)>>24, p.number(&s, 2)
	offsetBytes, lengthBytes, baseBytes, indexBytes := sizes>>12, sizes>>8&0xf, sizes>>4&0xf, sizes&0xf*min(version, 1)
	idBytes := 2 + 2*(version/2)
	if version > 2 || max(offsetBytes, lengthBytes, baseBytes, indexBytes) > 8 {
		p.fail()
	}
	for items := p.number(&s, min(idBytes, 4)); items > 0 && p.err == nil; items-- {
		replacement, isMetadata := replacements[p.number(&s, idBytes)]
		method := p.number(&s, 2*min(version, 1)) & 0xf
		p.take(&s, 2) // the file that has the data
		base := p.number(&s, baseBytes)
		if method == 1 {
			base += inMeta.at
		}
		for extents := p.number(&s, 2); extents > 0 && p.err == nil; extents-- {
			p.take(&s, indexBytes)
			at, length := base+p.number(&s, offsetBytes), p.number(&s, lengthBytes)
			if !isMetadata {
				continue
			}
			if method > 1 || length == 0 { // a part of another item, or the whole file
				p.fail()
			}
			p.overwrite(span{at, at + length}, replacement.data, replacement.fill)
			replacement.data = nil
		}
	}
}

// metadataItems returns the replacements of items by their ids.
func (p *parser) metadataItems(info span) map[int64]patch {
	replacements := map[int64]patch{}
	p.take(&info, 2+2*min(p.number(&info, 4)>>24, 1)) // the number of items
	for b := range p.boxes(info) {
		version := p.number(&b.span, 4) >> 24
		if version != 2 && version != 3 || len(replacements) == maxPatches {
			p.fail()
			break
		}
		id := p.number(&b.span, 2*(version-1))
		switch string(p.take(&b.span, 6)[2:]) {
		case "Exif":
			replacements[id] = patch{data: emptyExif}
		case "mime":
			replacements[id] = patch{data: emptyXMP, fill: ' '}
		}
	}
	return replacements
}

// readSize takes the largest size among the properties. The others belong to tiles, thumbnails and depth maps.
func (p *parser) readSize(properties span) {
	const maxSide = 1 << 16
	var width, height int64
	isTurned := false
	for b := range p.boxes(properties) {
		switch b.name {
		case "ispe":
			p.take(&b.span, 4)
			if w, h := p.number(&b.span, 4), p.number(&b.span, 4); max(w, h) <= maxSide && w*h > width*height {
				width, height = w, h
			}
		case "irot":
			isTurned = isTurned || p.number(&b.span, 1)%2 == 1
		}
	}
	if p.Width, p.Height = int(width), int(height); isTurned {
		p.Width, p.Height = p.Height, p.Width
	}
}
