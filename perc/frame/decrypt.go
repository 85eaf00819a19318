package frame

// Decrypt returns the frame to decode and its origin. Of a RED payload it keeps the primary block
// and those redundant blocks that are authentic, of the same origin and not decrypted before.
func (r *KeyRing) Decrypt(codec Codec, frame []byte) ([]byte, Origin, error) {
	if codec == RED {
		return r.decryptRED(frame)
	}
	var units []encryptedUnit
	if l, ok := layouts[codec]; ok {
		units = l.extract(frame)
	}
	if len(units) == 0 {
		return nil, Origin{}, ErrMalformed
	}
	var out []byte
	var origin Origin
	for i, u := range units {
		c, counter, _, err := r.inspectCiphertext(u.ciphertext)
		if err != nil {
			return nil, Origin{}, err
		}
		if i > 0 && c.origin != origin {
			return nil, Origin{}, ErrForged
		}
		origin = c.origin
		if out, err = c.key.Decrypt(append(out, u.prefix...), buildMetadata(codec, u.prefix), u.ciphertext); err != nil {
			return nil, Origin{}, ErrForged
		}
		if !r.acceptCounter(c, counter) {
			return nil, Origin{}, ErrRepeated
		}
	}
	return out, origin, nil
}

func (r *KeyRing) decryptRED(payload []byte) ([]byte, Origin, error) {
	redundant, primary, ok := parseRED(payload)
	if !ok {
		return nil, Origin{}, ErrMalformed
	}
	primary, origin, err := r.Decrypt(Opus, primary)
	if err != nil {
		return nil, Origin{}, err
	}
	var blocks []redundantBlock
	for _, b := range redundant {
		if c, _, fresh, err := r.inspectCiphertext(b.data); err != nil || !fresh || c.origin != origin {
			continue
		}
		if data, _, err := r.Decrypt(Opus, b.data); err == nil {
			blocks = append(blocks, redundantBlock{b.offset, data})
		}
	}
	return encodeRED(blocks, primary), origin, nil
}
