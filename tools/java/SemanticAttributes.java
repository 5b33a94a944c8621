package io.opentelemetry.semconv.trace.attributes;

/**
 * A placeholder for a class that the OpenTelemetry of later HBase releases has moved.  The sandbox's
 * hbase-mapreduce, of HBase 2.6.1, refers to the class only to find a jar for remote tasks.  MapReduce jobs put the
 * class directory "last", which has this placeholder, at the end of their class path.
 */
public final class SemanticAttributes {
    private SemanticAttributes() {}
}
