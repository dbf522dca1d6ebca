namespace Picodata.Core;

/// <summary>
/// The SQLSTATEs that this product raises: PostgreSQL's names and codes. One table, nowhere else.
/// A summary tells users what to do; docs/reference/errors.md is written from this file.
/// </summary>
public static class SqlStates
{
    public const string SuccessfulCompletion = "00000";
    public const string Warning = "01000";

    /// <summary>Another instance that has rows for the statement does not answer. Run the transaction again when `picodata status` shows a primary there. At a log-in, the primary has just changed: connect again.</summary>
    public const string ConnectionFailure = "08006";

    public const string ProtocolViolation = "08P01";

    /// <summary>The feature that the message names is not supported.</summary>
    public const string FeatureNotSupported = "0A000";

    public const string InvalidGrantOperation = "0LP01";
    public const string StackedDiagnosticsAccessedWithoutActiveHandler = "0Z002";
    public const string CaseNotFound = "20000";
    public const string CardinalityViolation = "21000";
    public const string DataException = "22000";
    public const string StringDataRightTruncation = "22001";
    public const string NumericValueOutOfRange = "22003";
    public const string NullValueNotAllowed = "22004";
    public const string ErrorInAssignment = "22005";
    public const string InvalidDatetimeFormat = "22007";
    public const string DatetimeFieldOverflow = "22008";
    public const string InvalidTimeZoneDisplacementValue = "22009";
    public const string InvalidUseOfEscapeCharacter = "2200C";
    public const string ZeroLengthCharacterString = "2200F";
    public const string SequenceGeneratorLimitExceeded = "2200H";
    public const string SubstringError = "22011";
    public const string InvalidXmlContent = "2200N";
    public const string DivisionByZero = "22012";
    public const string InvalidPrecedingOrFollowingSize = "22013";
    public const string InvalidArgumentForNtileFunction = "22014";
    public const string IntervalFieldOverflow = "22015";
    public const string InvalidArgumentForNthValueFunction = "22016";
    public const string InvalidRegularExpression = "2201B";
    public const string InvalidArgumentForLogarithm = "2201E";
    public const string InvalidArgumentForPower = "2201F";
    public const string InvalidArgumentForWidthBucketFunction = "2201G";
    public const string InvalidRowCountInLimit = "2201W";
    public const string InvalidRowCountInOffset = "2201X";
    public const string CharacterNotInRepertoire = "22021";
    public const string InvalidParameterValue = "22023";
    public const string InvalidEscapeSequence = "22025";
    public const string StringDataLengthMismatch = "22026";
    public const string ArraySubscriptError = "2202E";
    public const string InvalidArgumentForSqlJsonDatetimeFunction = "22031";
    public const string InvalidSqlJsonSubscript = "22033";
    public const string NonNumericSqlJsonItem = "22036";
    public const string SingletonSqlJsonItemRequired = "22038";
    public const string SqlJsonArrayNotFound = "22039";
    public const string SqlJsonMemberNotFound = "2203A";
    public const string SqlJsonNumberNotFound = "2203B";
    public const string SqlJsonObjectNotFound = "2203C";
    public const string InvalidTextRepresentation = "22P02";
    public const string InvalidBinaryRepresentation = "22P03";
    public const string BadCopyFileFormat = "22P04";
    public const string UntranslatableCharacter = "22P05";
    public const string IntegrityConstraintViolation = "23000";
    public const string NotNullViolation = "23502";
    public const string ForeignKeyViolation = "23503";
    public const string UniqueViolation = "23505";
    public const string CheckViolation = "23514";
    public const string ExclusionViolation = "23P01";
    public const string InvalidCursorState = "24000";
    public const string InvalidTransactionState = "25000";
    public const string ActiveSqlTransaction = "25001";

    /// <summary>The session is read-only, or fewer members are in sync than `min_in_sync` requires. Nothing was written.</summary>
    public const string ReadOnlySqlTransaction = "25006";

    public const string NoActiveSqlTransaction = "25P01";

    /// <summary>An earlier statement of the transaction has failed. Roll back, or go back to a savepoint.</summary>
    public const string InFailedSqlTransaction = "25P02";

    public const string IdleInTransactionSessionTimeout = "25P03";
    public const string InvalidSqlStatementName = "26000";
    public const string TriggeredDataChangeViolation = "27000";
    public const string InvalidAuthorizationSpecification = "28000";

    /// <summary>The password is wrong, or the user is unknown or locked out. Only the server's log tells which.</summary>
    public const string InvalidPassword = "28P01";

    public const string DependentObjectsStillExist = "2BP01";
    public const string InvalidTransactionTermination = "2D000";
    public const string FunctionExecutedNoReturnStatement = "2F005";
    public const string InvalidCursorName = "34000";
    public const string InvalidSavepointSpecification = "3B001";
    public const string InvalidCatalogName = "3D000";
    public const string InvalidSchemaName = "3F000";

    /// <summary>The transaction was rolled back, by a conflict or by a change of the primary. Run it again.</summary>
    public const string SerializationFailure = "40001";

    /// <summary>The commit's outcome is unknown. Check for its effects before you run the transaction again.</summary>
    public const string StatementCompletionUnknown = "40003";

    /// <summary>The transaction deadlocked with another one. Roll back, and run it again.</summary>
    public const string DeadlockDetected = "40P01";

    public const string InsufficientPrivilege = "42501";
    public const string SyntaxError = "42601";
    public const string ExternalRoutineInvocation = "39000";
    public const string InvalidName = "42602";
    public const string InvalidColumnDefinition = "42611";
    public const string NameTooLong = "42622";
    public const string DuplicateColumn = "42701";
    public const string AmbiguousColumn = "42702";
    public const string UndefinedColumn = "42703";
    public const string UndefinedObject = "42704";
    public const string DuplicateObject = "42710";
    public const string DuplicateAlias = "42712";
    public const string DuplicateFunction = "42723";
    public const string AmbiguousFunction = "42725";
    public const string GroupingError = "42803";
    public const string DatatypeMismatch = "42804";
    public const string WrongObjectType = "42809";
    public const string InvalidForeignKey = "42830";
    public const string CannotCoerce = "42846";
    public const string UndefinedFunction = "42883";
    public const string GeneratedAlways = "428C9";
    public const string ReservedName = "42939";

    /// <summary>A table has changed, and `pico_stmt_invalidation` is on. Close the statement and prepare it again.</summary>
    public const string StatementInvalidated = "42999";
    public const string UndefinedTable = "42P01";
    public const string UndefinedParameter = "42P02";
    public const string DuplicateCursor = "42P03";
    public const string DuplicateDatabase = "42P04";
    public const string DuplicatePreparedStatement = "42P05";
    public const string DuplicateSchema = "42P06";
    public const string DuplicateTable = "42P07";
    public const string AmbiguousParameter = "42P08";
    public const string AmbiguousAlias = "42P09";
    public const string InvalidColumnReference = "42P10";
    public const string InvalidCursorDefinition = "42P11";
    public const string InvalidFunctionDefinition = "42P13";
    public const string InvalidSchemaDefinition = "42P15";
    public const string InvalidTableDefinition = "42P16";
    public const string InvalidObjectDefinition = "42P17";
    public const string IndeterminateDatatype = "42P18";
    public const string InvalidRecursion = "42P19";
    public const string WindowingError = "42P20";
    public const string CollationMismatch = "42P21";
    public const string IndeterminateCollation = "42P22";
    public const string SnapshotTooOld = "72000";
    public const string WithCheckOptionViolation = "44000";

    /// <summary>The instance has no thread or file descriptor left for the statement. Try again, or raise the limit in the hint.</summary>
    public const string InsufficientResources = "53000";

    /// <summary>The disk is full, and the transaction was rolled back. Free some space; writing resumes without a restart.</summary>
    public const string DiskFull = "53100";

    /// <summary>Rows have filled `memtx_memory`, a statement has exceeded `sql_statement_memory_max` or its share of `instance.client_memory`, or open transactions have filled the work memory. The message tells which.</summary>
    public const string OutOfMemory = "53200";

    /// <summary>`max_connections` or a `CONNECTION LIMIT` is reached. Close connections, use a pool, or raise the limit.</summary>
    public const string TooManyConnections = "53300";

    public const string ConfigurationLimitExceeded = "53400";

    /// <summary>The statement has exceeded a limit, such as `sql_motion_row_max` or the size of a row. The message names it.</summary>
    public const string ProgramLimitExceeded = "54000";

    public const string StatementTooComplex = "54001";
    public const string TooManyColumns = "54011";
    public const string TooManyArguments = "54023";
    public const string ObjectNotInPrerequisiteState = "55000";
    public const string ObjectInUse = "55006";
    public const string CantChangeRuntimeParameter = "55P02";

    /// <summary>Another transaction holds the lock, and NOWAIT or `lock_timeout` has ended the wait. Try again.</summary>
    public const string LockNotAvailable = "55P03";

    /// <summary>The statement was cancelled, or has timed out.</summary>
    public const string QueryCanceled = "57014";

    /// <summary>The session was ended: its instance stops, the primary has changed, or an administrator asked for it. Connect again.</summary>
    public const string AdminShutdown = "57P01";

    /// <summary>The instance is starting or stopping, or no primary is known. Connect again, to any instance.</summary>
    public const string CannotConnectNow = "57P03";

    public const string IdleSessionTimeout = "57P05";
    public const string SystemError = "58000";

    /// <summary>A disk or an object storage has failed. The message tells which, and what became of the work.</summary>
    public const string IoError = "58030";

    public const string RaiseException = "P0001";
    public const string NoDataFound = "P0002";
    public const string TooManyRows = "P0003";
    public const string AssertFailure = "P0004";

    /// <summary>This is a bug. Please report it, with the server's log.</summary>
    public const string InternalError = "XX000";

    /// <summary>Stored bytes are damaged. Run `picodata inspect` on the directory; a replica or a backup has the rows.</summary>
    public const string DataCorrupted = "XX001";
}
