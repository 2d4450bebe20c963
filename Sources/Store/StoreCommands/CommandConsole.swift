public import Base
public import EtcdAPI
public import EventLoop
public import JSON
public import Linux
public import StoreClient

/// A function that returns the JSON form of a binary value, or nil if it does not know the key.
public typealias RecordDecoder = @Sendable (_ key: Bytes, _ value: Bytes) -> JSONValue?

/// A function that returns the entries of a bucket in an etcd snapshot. It is passed in so that the
/// client libraries, which import this module, do not depend on the server's storage code.
public typealias BucketReader =
  @Sendable (_ snapshot: borrowing FileDescriptor, _ bucket: Bytes) throws -> [Bytes: Bytes]

public typealias ObjectWriter =
  @Sendable (PutRequest, StoreClient, _ timeout: Duration?) async throws(CommandFailure) ->
  PutResponse

/// The I/O and environment that a store client command can use. The executable provides it.
public struct CommandConsole: Sendable {
  public var loop: EventLoop
  /// Prompts for a password and reads it.
  public var readPassword: @Sendable (String) throws(CommandFailure) -> String
  public var readBucket: BucketReader
  public var environment: [String: String]
  public var isRoot: Bool
  public var isTerminal: Bool
  public var write: @Sendable (Bytes) -> Void
  public var writeError: @Sendable (Bytes) -> Void
  /// Reads standard input line by line, without the line breaks.
  public var lines: @Sendable () -> AsyncStream<String>
  public var readAll: @Sendable () -> Bytes
  /// Reads a file. Returns nil if it does not exist, and throws if it cannot be read.
  public var readFile: @Sendable (String) throws(CommandFailure) -> Bytes?
  /// Runs a program to completion with this process's output. The second argument adds `NAME=value`
  /// environment variables.
  public var runProgram: @Sendable ([String], [String]) async throws(CommandFailure) -> Void
  public var connect: @Sendable (ClientConfiguration) throws(StoreError) -> StoreClient
  /// Whether a server listens on a port of 127.0.0.1. Nil if the console has no network.
  public var isListening: (@Sendable (UInt16) -> Bool)?
  public var decodeRecord: RecordDecoder
  /// Writes a key under `/registry/` as the API server would. With a timeout, it also waits until
  /// the object is ready.
  public var putObject: ObjectWriter?
  /// Returns the prefixes that each built-in reconciler watches, by its name.
  public var builtInReconcilers: @Sendable () -> [String: [String]] = { [:] }

  public init(
    loop: EventLoop,
    readPassword: @escaping @Sendable (String) throws(CommandFailure) -> String,
    readBucket: @escaping BucketReader,
    environment: [String: String], isRoot: Bool, isTerminal: Bool,
    write: @escaping @Sendable (Bytes) -> Void,
    writeError: @escaping @Sendable (Bytes) -> Void,
    lines: @escaping @Sendable () -> AsyncStream<String>,
    readAll: @escaping @Sendable () -> Bytes,
    readFile: @escaping @Sendable (String) throws(CommandFailure) -> Bytes?,
    runProgram: @escaping @Sendable ([String], [String]) async throws(CommandFailure) -> Void,
    connect: @escaping @Sendable (ClientConfiguration) throws(StoreError) -> StoreClient,
    isListening: (@Sendable (UInt16) -> Bool)? = nil,
    decodeRecord: @escaping RecordDecoder = { _, _ in nil }
  ) {
    self.loop = loop
    self.readPassword = readPassword
    self.readBucket = readBucket
    self.environment = environment
    self.isRoot = isRoot
    self.isTerminal = isTerminal
    self.write = write
    self.writeError = writeError
    self.lines = lines
    self.readAll = readAll
    self.readFile = readFile
    self.runProgram = runProgram
    self.connect = connect
    self.isListening = isListening
    self.decodeRecord = decodeRecord
  }
}
