internal import KVStore

extension StoreConfiguration {
  /// The newest log format that this program supports. A program that supports only an older format
  /// must not open the members' data.
  public static var newestFormat: UInt64 { KVCommand.Kind.newestFormat }
}
