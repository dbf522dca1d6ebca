# For clients: any instance that is ready serves them.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "picodata.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "picodata.selector" . | nindent 4 }}
  ports:
    - name: postgresql
      port: 4327
      targetPort: postgresql
    - name: http
      port: 5327
      targetPort: http
---
# For instances: they become ready only after they have found each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-instances
  labels:
    {{- include "picodata.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "picodata.selector" . | nindent 4 }}
  ports:
    - name: iproto
      port: 3301
      targetPort: iproto
