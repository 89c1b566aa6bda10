package pando

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"
)

// With so many records waiting for a handler that blocks, further ones are dropped.
const recordsMax = 1000

// asyncLog writes records in order on a goroutine of its own, because a handler may block.
type asyncLog struct {
	logger *slog.Logger // nil: the default one

	mutex   sync.Mutex
	records []slog.Record // the first one is being written
}

func (l *asyncLog) write(level slog.Level, message string, attributes ...any) {
	record := slog.NewRecord(time.Now(), level, "pando: "+message, 0)
	record.Add(attributes...)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.records) == 0 {
		go l.drain()
	}
	if len(l.records) < recordsMax {
		l.records = append(l.records, record)
	}
}

// ended reports the error that has ended a registration, a cache or an observer.
func (l *asyncLog) ended(object, path string, cause error) {
	l.write(slog.LevelError, object+" has ended", "path", path, "cause", cause)
}

func (l *asyncLog) drain() {
	ctx, handler := context.Background(), cmp.Or(l.logger, slog.Default()).Handler()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for ; len(l.records) > 0; l.records = l.records[1:] {
		record := l.records[0]
		l.mutex.Unlock()
		if handler.Enabled(ctx, record.Level) {
			_ = handler.Handle(ctx, record)
		}
		l.mutex.Lock()
	}
}
