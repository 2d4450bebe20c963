/// The source from which queries read samples. Times are in milliseconds since 1970.
public protocol SeriesSource {
  /// Calls `visit` once for each series that all matchers accept and that has samples in `times`.
  ///
  /// Series come in any order, and their samples by time, with the stale markers. One series is in
  /// memory at a time. The call fails if `visit` does, or if a file cannot be read.
  func forEachSeries(
    matching matchers: [LabelMatcher], in times: ClosedRange<Int64>,
    _ visit: (Labels, [Sample]) throws -> Void) throws

  /// Lists the matching series without reading their samples. It may include series with samples
  /// only near `times`.
  func labels(matching matchers: [LabelMatcher], in times: ClosedRange<Int64>) throws -> [Labels]
}
