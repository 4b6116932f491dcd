package io.rafttsdb.storage.api;

/**
 * What a Head has lately judged samples by. Only for display: it may lag, and replicas may differ.
 *
 * @param tooOldBeforeMs the bound of the last sample that was too old
 * @param deletedSeries those in the Head that count towards no limit
 * @param largestMetric its series; 0 without a limit per metric
 */
public record AdmissionState(long tooOldBeforeMs, long deletedSeries, long largestMetric) {}
