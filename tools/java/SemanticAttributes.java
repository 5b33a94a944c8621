package io.opentelemetry.semconv.trace.attributes;

/**
 * The sandbox has hbase-mapreduce of HBase 2.6.1.  Only to find a jar for remote tasks, that names this class,
 * which the OpenTelemetry of later releases has moved.  MapReduce jobs put the directory "last" of the classes,
 * with this placeholder, at the end of their class path.
 */
public final class SemanticAttributes {
    private SemanticAttributes() {}
}
