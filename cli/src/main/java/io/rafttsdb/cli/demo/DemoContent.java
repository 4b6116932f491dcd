package io.rafttsdb.cli.demo;

/** What a demo stores by itself. Each includes the one before. */
enum DemoContent {
  NOTHING,
  OWN_METRICS,
  SHOP
}
