internal import KVStore

extension StoreConfiguration {
  /// The newest format of the log that this program knows. A program that knows only an older one
  /// may not open what the members have written.
  public static var newestFormat: UInt64 { KVCommand.Kind.newestFormat }
}
