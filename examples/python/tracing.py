"""Tracing with OpenTelemetry: prints the trace, the name and the duration of each span.

It needs the packages opentelemetry-sdk and opentelemetry-instrumentation-grpc.
"""

import os

from opentelemetry.instrumentation.grpc import aio_client_interceptors
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, ConsoleSpanExporter

import pando


def one_line(span: ReadableSpan) -> str:
    milliseconds = ((span.end_time or 0) - (span.start_time or 0)) / 1e6
    return f"{span.context.trace_id:032x} {span.name} {milliseconds:.1f} ms\n"


provider = TracerProvider()
# Interceptors must not block, so this processor exports from a thread of its own.
provider.add_span_processor(BatchSpanProcessor(ConsoleSpanExporter(formatter=one_line)))
tracer = provider.get_tracer("example")
interceptors = aio_client_interceptors(provider)

with (
    pando.connect(os.environ["PANDO_ENDPOINTS"], interceptors=interceptors) as session,
    tracer.start_as_current_span("report"),
    session.mutex("/locks/traced"),
    # Reads and writes share one stream, so give them spans of your own where you need them.
    tracer.start_as_current_span("write"),
):
    session.create("/traced", "done", if_not_exists=True)
