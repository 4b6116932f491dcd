'use strict';
// Counts something and sends it once: node send.js URL http/json|http/protobuf [gzip]
const { diag } = require('@opentelemetry/api');
const { AggregationType, MeterProvider, PeriodicExportingMetricReader } = require('@opentelemetry/sdk-metrics');
const { defaultResource, resourceFromAttributes } = require('@opentelemetry/resources');

const [url, protocol, compression] = process.argv.slice(2);
const kind = protocol === 'http/json' ? 'http' : 'proto';
const { OTLPMetricExporter } = require(`@opentelemetry/exporter-metrics-otlp-${kind}`);

// The SDK tells here what went wrong, and what a node has refused.
function fail(...message) {
  console.error(...message);
  process.exitCode = 1;
}
diag.setLogger({ error: fail, warn: fail, info() {}, debug() {}, verbose() {} });

const provider = new MeterProvider({
  resource: defaultResource().merge(
    resourceFromAttributes({ 'service.name': 'js', 'service.instance.id': protocol, 'host.name': 'h1' }),
  ),
  readers: [
    new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter({ url, compression }), exportIntervalMillis: 3600000 }),
  ],
  views: [{ instrumentName: 'sizes', aggregation: { type: AggregationType.EXPONENTIAL_HISTOGRAM } }],
});
const meter = provider.getMeter('senders');
meter.createCounter('requests', { description: 'Requests.' }).add(5, { path: '/a' });
meter.createUpDownCounter('queue').add(-2);
meter.createObservableGauge('temperature', { unit: 'Cel' }).addCallback((result) => result.observe(21.5));
const took = meter.createHistogram('took', { unit: 's', advice: { explicitBucketBoundaries: [0.1, 1] } });
const sizes = meter.createHistogram('sizes', { unit: 'By' });
for (const value of [0.05, 0.5, 5]) {
  took.record(value);
  sizes.record(value);
}
setTimeout(() => provider.shutdown().catch(fail), 10); // so that the counter begins before its sample
