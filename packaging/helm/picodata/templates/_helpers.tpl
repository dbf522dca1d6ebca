{{/* These never change: selectors and the templates of volume claims cannot be updated. */}}
{{- define "picodata.selector" -}}
app.kubernetes.io/name: picodata
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "picodata.labels" -}}
{{ include "picodata.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* What follows a pod's name in DNS. Instances know each other by these names, so a pod may return with another address. */}}
{{- define "picodata.domain" -}}
{{ .Release.Name }}-instances.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The first three pods, so that one which has lost its volume finds the cluster instead of beginning another. */}}
{{- define "picodata.peers" -}}
{{- range $number := until (int (min 3 .Values.replicas)) }}
{{- if $number }},{{ end }}{{ $.Release.Name }}-{{ $number }}.{{ include "picodata.domain" $ }}:3301
{{- end }}
{{- end }}

{{- define "picodata.config" -}}
{{ mergeOverwrite (dict "cluster" (dict "name" .Release.Name "default_replication_factor" (int .Values.replicationFactor))) .Values.config | toYaml }}
{{- end }}
