package network

import (
	"io"
	"time"
)

// chunksInFlightMax limits what a delayed connection holds. Beyond it, the sender has to wait.
const chunksInFlightMax = 1024

// delayed returns a reader that gets the data of `from`, and its end, later by `delay`. It goes on
// reading in the meantime, so the delay does not limit the throughput.
func delayed(from io.Reader, delay time.Duration) io.ReadCloser {
	type chunk struct {
		data []byte
		err  error
		due  time.Time
	}
	inFlight := make(chan chunk, chunksInFlightMax)
	go func() {
		defer close(inFlight)
		buffer := make([]byte, 64<<10)
		for err := error(nil); err == nil; {
			var count int
			count, err = from.Read(buffer)
			inFlight <- chunk{append([]byte{}, buffer[:count]...), err, time.Now().Add(delay)}
		}
	}()
	reader, writer := io.Pipe()
	go func() {
		for chunk := range inFlight {
			time.Sleep(time.Until(chunk.due))
			if len(chunk.data) > 0 {
				_, _ = writer.Write(chunk.data) // fails only if the reader is closed
			}
			if chunk.err != nil {
				writer.CloseWithError(chunk.err)
			}
		}
	}()
	return reader
}
