{{- if lt (int .Values.replicas) (int .Values.replicationFactor) }}
{{- fail "replicas is below replicationFactor: rows would have fewer copies than that says" }}
{{- end }}
{{- if and (dig "instance" "http" "tls" "enabled" false .Values.config) (dig "instance" "http" "tls" "ca_file" "" .Values.config) }}
{{- fail "config.instance.http.tls.ca_file demands client certificates, and the kubelet's probes have none: remove it" }}
{{- end }}
{{- $peerTls := dig "instance" "iproto" "tls" dict .Values.config }}
{{- if and $peerTls.enabled $peerTls.password_file }}
{{- fail "the startup probe cannot use an encrypted key: remove config.instance.iproto.tls.password_file" }}
{{- end }}
{{- $host := printf "$(POD_NAME).%s" (include "picodata.domain" .) }}
{{- $scheme := ternary "HTTPS" "HTTP" (dig "instance" "http" "tls" "enabled" false .Values.config) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "picodata.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-instances
  # No instance becomes ready before a majority runs. Updates go one pod at a time all the same.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "picodata.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "picodata.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "picodata.config" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      # The variables of a service named picodata would look like parameters.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 4327
        runAsGroup: 4327
        fsGroup: 4327
        # Else every start would open all files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      {{- if .Values.onePerNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "picodata.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "picodata.selector" . | nindent 14 }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      containers:
        - name: picodata
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --config=/etc/picodata/picodata.yaml
            - --instance-name=$(POD_NAME)
            - --failure-domain={{ ternary "node=$(NODE_NAME)" "pod=$(POD_NAME)" .Values.onePerNode }}
            - --peer={{ include "picodata.peers" . }}
            {{- if .Values.memtxMemory }}
            - --memtx-memory={{ .Values.memtxMemory }}
            {{- else if not (dig "limits" "memory" "" .Values.resources) }}
            {{- fail "set memtxMemory or resources.limits.memory: without both, the instance would plan with the whole node's memory" }}
            {{- end }}
            - --iproto-listen=0.0.0.0:3301
            - --iproto-advertise={{ $host }}:3301
            - --pg-advertise={{ $host }}:4327
            - --config-parameter=instance.http.advertise={{ $host }}:5327
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: PICODATA_COOKIE
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.secretName | quote }}
                  key: cookie
            - name: PICODATA_ADMIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.secretName | quote }}
                  key: admin-password
            {{- if $peerTls.enabled }}
            # for the startup probe, and for commands in the pod
            - name: PICODATA_IPROTO_TLS_CERT
              value: {{ $peerTls.cert_file | quote }}
            - name: PICODATA_IPROTO_TLS_KEY
              value: {{ $peerTls.key_file | quote }}
            - name: PICODATA_IPROTO_TLS_CA
              value: {{ $peerTls.ca_file | quote }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: iproto
              containerPort: 3301
            - name: postgresql
              containerPort: 4327
            - name: http
              containerPort: 5327
          # A pod counts when it has all rows of its replicaset: only then may an update or a drain take the next one.
          # Recovery and copying may take a day; ending them would only begin them again.
          startupProbe:
            exec:
              command:
                - /bin/sh
                - -c
                - picodata status --peer "$POD_NAME.{{ include "picodata.domain" . }}:3301" --timeout 10 | grep -E "^ +$POD_NAME:.(primary|in sync)"
            periodSeconds: 5
            timeoutSeconds: 20
            failureThreshold: 17280
          readinessProbe:
            httpGet:
              path: /api/v1/health/ready
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet:
              path: /api/v1/health/live
              port: http
              scheme: {{ $scheme }}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/picodata
            - name: config
              mountPath: /etc/picodata
              readOnly: true
            - name: tmp
              mountPath: /tmp
            {{- with .Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name }}
        - name: tmp
          emptyDir: {}
        {{- with .Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "picodata.selector" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size | quote }}
