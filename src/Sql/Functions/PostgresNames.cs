namespace Picodata.Sql.Functions;

/// <summary>
/// Names of functions and types that PostgreSQL 15 has for its users. One that is missing here is refused with 0A000,
/// so that nobody looks for a mistake in their own statement.
/// </summary>
internal static class PostgresNames
{
    private const string Types = """
        bit cidr inet pg_lsn regcollation regconfig regdictionary regoper regoperator
        regprocedure regrole tid timetz tsquery tsvector varbit
        """;

    private const string Functions = """
        abbrev aclcontains aclinsert aclremove acosd amvalidate area array_to_tsvector asind atan2d atand bound_box brin_desummarize_range
        brin_summarize_new_values brin_summarize_range broadcast cash_words center convert cotd current_query currtid2 cursor_to_xml
        cursor_to_xmlschema database_to_xml database_to_xml_and_xmlschema database_to_xmlschema daterange_subdiff dexp
        diagonal diameter dlog1 dlog10 dround dtrunc enum_first enum_last enum_range family get_bit get_current_ts_config gin_clean_pending_list
        gin_cmp_tslexeme gin_compare_jsonb has_parameter_privilege height host hostmask inet_merge inet_same_family int4inc
        int4range_subdiff int8dec int8dec_any int8inc int8inc_any int8range_subdiff is_normalized isclosed
        ishorizontal isopen isparallel isperp isvertical
        line lo_close lo_creat lo_create lo_export
        lo_from_bytea lo_get lo_import lo_lseek lo_lseek64 lo_open lo_put lo_tell lo_tell64 lo_truncate lo_truncate64 lo_unlink loread
        lowrite lseg macaddr8_set7bit makeaclitem masklen multirange_intersect_agg_transfn mxid_age nameconcatoid netmask network
        normalize npoints numeric_div_trunc numeric_exp numeric_inc numeric_ln numeric_log numeric_sqrt numnode
        numrange_subdiff oidvectortypes overlaps parse_ident pclose pg_available_extension_versions pg_available_extensions pg_backup_start
        pg_backup_stop pg_collation_actual_version pg_collation_for pg_column_compression pg_column_size pg_config pg_control_checkpoint
        pg_control_init pg_control_recovery pg_control_system pg_copy_logical_replication_slot pg_copy_physical_replication_slot
        pg_create_logical_replication_slot pg_create_physical_replication_slot pg_create_restore_point pg_current_logfile pg_current_snapshot
        pg_current_wal_flush_lsn pg_current_wal_insert_lsn pg_current_wal_lsn pg_current_xact_id_if_assigned pg_cursor
        pg_database_collation_actual_version pg_describe_object pg_drop_replication_slot pg_encoding_max_length pg_event_trigger_ddl_commands
        pg_event_trigger_dropped_objects pg_event_trigger_table_rewrite_oid pg_event_trigger_table_rewrite_reason pg_export_snapshot
        pg_extension_config_dump pg_extension_update_paths pg_filenode_relation pg_get_backend_memory_contexts pg_get_catalog_foreign_keys
        pg_get_function_arg_default pg_get_multixact_members pg_get_object_address pg_get_publication_tables
        pg_get_replica_identity_index pg_get_replication_slots pg_get_shmem_allocations pg_get_statisticsobjdef_expressions
        pg_get_wal_replay_pause_state pg_get_wal_resource_managers pg_hba_file_rules pg_ident_file_mappings pg_identify_object
        pg_identify_object_as_address pg_import_system_collations pg_index_column_has_property pg_index_has_property pg_indexam_has_property
        pg_indexam_progress_phasename pg_isolation_test_session_is_blocked pg_jit_available pg_last_committed_xact pg_last_wal_receive_lsn
        pg_last_wal_replay_lsn pg_last_xact_replay_timestamp pg_lock_status pg_log_backend_memory_contexts pg_logical_emit_message
        pg_logical_slot_get_binary_changes pg_logical_slot_get_changes pg_logical_slot_peek_binary_changes pg_logical_slot_peek_changes
        pg_ls_archive_statusdir pg_ls_dir pg_ls_logdir pg_ls_logicalmapdir pg_ls_logicalsnapdir pg_ls_replslotdir pg_ls_tmpdir pg_ls_waldir
        pg_mcv_list_items pg_nextoid pg_prepared_statement pg_prepared_xact pg_promote
        pg_read_binary_file pg_read_file pg_read_file_old pg_relation_filenode pg_relation_filepath pg_replication_origin_advance
        pg_replication_origin_create pg_replication_origin_drop pg_replication_origin_oid pg_replication_origin_progress
        pg_replication_origin_session_is_setup pg_replication_origin_session_progress pg_replication_origin_session_reset
        pg_replication_origin_session_setup pg_replication_origin_xact_reset pg_replication_origin_xact_setup pg_replication_slot_advance
        pg_rotate_logfile pg_rotate_logfile_old pg_safe_snapshot_blocking_pids pg_sequence_last_value pg_sequence_parameters pg_settings_get_flags
        pg_show_all_file_settings pg_show_all_settings pg_show_replication_origin_status pg_size_bytes pg_sleep_until pg_snapshot_xip pg_snapshot_xmax
        pg_snapshot_xmin pg_stat_file pg_stop_making_pinned_objects pg_switch_wal pg_tablespace_databases pg_timezone_abbrevs pg_timezone_names
        pg_visible_in_snapshot pg_wal_lsn_diff pg_wal_replay_pause pg_wal_replay_resume pg_walfile_name pg_walfile_name_offset
        pg_xact_commit_timestamp pg_xact_commit_timestamp_origin pg_xact_status phraseto_tsquery plainto_tsquery plpgsql_validator point popen
        query_to_xml query_to_xml_and_xmlschema query_to_xmlschema querytree radius range_intersect_agg_transfn
        schema_to_xml schema_to_xml_and_xmlschema schema_to_xmlschema set_bit set_byte set_masklen setweight slope
        spg_poly_quad_compress strip table_to_xml table_to_xml_and_xmlschema table_to_xmlschema textlen to_ascii to_regcollation to_regoper
        to_regoperator to_regprocedure to_regrole to_tsquery to_tsvector ts_debug ts_delete ts_filter ts_headline ts_lexize ts_parse ts_rank
        ts_rank_cd ts_rewrite ts_stat ts_token_type tsquery_phrase tsrange_subdiff tstzrange_subdiff
        txid_current_snapshot txid_snapshot_xip txid_snapshot_xmax txid_snapshot_xmin txid_status txid_visible_in_snapshot unistr
        websearch_to_tsquery width xml xml_is_well_formed xml_is_well_formed_content xml_is_well_formed_document xmlagg xmlcomment xmlexists
        xmlvalidate xpath xpath_exists
        """;

    public static bool HasType(string name) => Contains(Types, name);

    public static bool HasFunction(string name) => Contains(Functions, name) || HasType(name);

    private static bool Contains(string names, string name) => names.Split(' ', '\n').Contains(name);
}
