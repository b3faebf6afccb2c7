package checksum

import "encoding/binary"

// adlerSum computes the same checksum as hash/adler32, several times as fast. It treats a 64-bit word as four
// independent 16-bit counters, called lanes. One addition of words then updates four sums at once.
type adlerSum struct {
	sum  uint64 // Adler-32's A: one plus the sum of all bytes
	sums uint64 // Adler-32's B: the sum of the values of A after each byte
}

// newAdler returns an Adler-32 hash in its initial state.
func newAdler() *adlerSum { return &adlerSum{sum: 1} }

const (
	adlerModulus = 65521
	// For speed, bytes are first summed in 16-bit counters (lanes), four to a 64-bit word. adlerBlock is the
	// number of bytes that are summed before the lanes are emptied into the checksum: 16 rows of 16 bytes. With
	// one more row, a lane could overflow.
	adlerBlock = 16 * 16
	// adlerStretch is the number of bytes added before the modulus is taken. It is a multiple of adlerBlock.
	adlerStretch = 1 << 20
	// evenBytes and evenLanes are masks for every other byte and every other 16-bit part (lane) of a 64-bit word.
	evenBytes = 0x00ff00ff00ff00ff
	evenLanes = 0x0000ffff0000ffff
	// These factors add up the four 16-bit parts (lanes) of a word with one multiplication. If the lanes of w are
	// a, b, c and d, lowest first, then w*laneSum>>48 is a+b+c+d, and w*laneWeights>>48 is 3a+2b+c.
	laneSum     = 0x0001000100010001
	laneWeights = 0x0003000200010000
)

// Write adds bytes. It never fails.
func (a *adlerSum) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		part := rest[:min(len(rest), adlerStretch)]
		rest = rest[len(part):]
		for ; len(part) >= adlerBlock; part = part[adlerBlock:] {
			a.addBlock((*[adlerBlock]byte)(part))
		}
		for _, b := range part {
			a.sum += uint64(b)
			a.sums += a.sum
		}
		a.sum %= adlerModulus
		a.sums %= adlerModulus
	}
	return len(p), nil
}

// addBlock adds a block to the checksum without a step for each byte. Adler-32's second sum (a.sums) is a weighted
// sum: of 256 bytes, the first counts 256 times and the last once.
//
// The block is read in rows of 16 bytes, which splits each weight in two. A byte counts 16 times for each row after
// its own. It also counts 16 times if it is first in its row, 15 times if second, and so on.
func (a *adlerSum) addBlock(block *[adlerBlock]byte) {
	// Each variable holds four 16-bit sums (lanes), one for each pair of adjacent columns. left sums bytes 0 to 7
	// of all rows, and right bytes 8 to 15. odd sums only the second byte of each pair, whose weight is one less.
	// leftBefore and rightBefore add up left and right before each row, and so count a byte once per later row.
	var left, right, odd, leftBefore, rightBefore uint64
	for i := 0; i < adlerBlock; i += 16 {
		one, two := binary.LittleEndian.Uint64(block[i:]), binary.LittleEndian.Uint64(block[i+8:])
		oddOne, oddTwo := one>>8&evenBytes, two>>8&evenBytes
		leftBefore += left
		rightBefore += right
		left += one&evenBytes + oddOne
		right += two&evenBytes + oddTwo
		odd += oddOne + oddTwo
	}
	// Add up the eight 16-bit parts of leftBefore and rightBefore in two 32-bit halves, so that they cannot
	// overflow.
	before := leftBefore&evenLanes + leftBefore>>16&evenLanes + rightBefore&evenLanes + rightBefore>>16&evenLanes
	leftSum, rightSum := left*laneSum>>48, right*laneSum>>48
	a.sums += adlerBlock*a.sum + 16*(before&0xffffffff+before>>32) + 8*leftSum
	a.sums += 2*(leftSum+rightSum+left*laneWeights>>48+right*laneWeights>>48) - odd*laneSum>>48
	a.sum += leftSum + rightSum
}

// adlerSum appends the checksum, as hash.Hash does.
func (a *adlerSum) Sum(b []byte) []byte {
	return binary.BigEndian.AppendUint32(b, uint32(a.sums<<16|a.sum))
}
