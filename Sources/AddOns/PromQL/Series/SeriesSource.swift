/// Queries read their samples from this. Times count milliseconds since 1970.
public protocol SeriesSource {
  /// Calls `visit` once for each series that all matchers accept and that has samples in `times`.
  ///
  /// Series come in any order, and their samples by time, with the stale markers. One series is in
  /// memory at a time. The call fails if `visit` does, or if a file cannot be read.
  func forEachSeries(
    matching matchers: [LabelMatcher], in times: ClosedRange<Int64>,
    _ visit: (Labels, [Sample]) throws -> Void) throws

  /// Lists such series without reading their samples. Series near `times` may be among them.
  func labels(matching matchers: [LabelMatcher], in times: ClosedRange<Int64>) throws -> [Labels]
}
