package io.rafttsdb.storage.model;

/** An exemplar with the labels of its series. */
public record SeriesExemplar(Labels series, Exemplar exemplar) {}
