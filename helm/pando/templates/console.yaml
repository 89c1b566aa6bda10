{{- define "pando.consoleLabels" -}}
{{ include "pando.selectorLabels" . }}
app.kubernetes.io/component: console
{{- end -}}

{{- if and (include "pando.enabled" .) (.Values.console).enabled -}}
{{- $console := .Values.console -}}
{{- $name := printf "%s-console" (include "pando.fullname" .) -}}
{{- $service := printf "%s.%s" $name .Release.Namespace -}}
{{- $hosts := concat (list $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain)) ($console.hosts | default list) -}}
# The console does not get the administrator's Secret: each caller brings its own credentials.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "pando.consoleLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pando.podLabels" (list . "console") | nindent 8 }}
    spec:
      {{- include "pando.clientPod" . | trim | nindent 6 }}
      containers:
        - name: console
          {{- include "pando.jobContainer" . | nindent 10 }}
          command: [pando, console]
          args:
            - --listen=0.0.0.0:7409
            - --endpoints={{ include "pando.stayingEndpoints" . }}
            - --allow-host={{ join "," $hosts }}
            {{- if ne (toString $console.readOnly) "false" }}
            - --read-only
            {{- end }}
            {{- if include "pando.hasTls" . }}
            - --tls-ca=/etc/pando/tls/{{ $console.tlsSecret | empty | ternary (include "pando.trustKey" .) "ca.crt" }}
            - --tls-server-name={{ include "pando.clientHost" . }}
            - --https-cert=/etc/pando/tls/tls.crt
            - --https-key=/etc/pando/tls/tls.key
            {{- if .Values.tls.clientCertificates }}
            - --tls-cert=/etc/pando/tls/tls.crt
            - --tls-key=/etc/pando/tls/tls.key
            - {{ $console.admitAnyone | default false | ternary "--admit-anyone" "--https-client-ca=/etc/pando/tls/ca.crt" }}
            {{- end }}
            {{- end }}
          ports:
            - name: console
              containerPort: 7409
          # The probe uses TCP and not HTTP, because the kubelet has no client certificate. The console stays ready
          # while the servers are down, so that it can show what is wrong.
          readinessProbe:
            tcpSocket:
              port: console
          volumeMounts:
            # Large subtrees are sorted in temporary files.
            - name: temporary
              mountPath: /tmp
            {{- if include "pando.hasTls" . }}
            - name: tls
              mountPath: /etc/pando/tls
              readOnly: true
            {{- end }}
      volumes:
        - name: temporary
          emptyDir: {}
        {{- if include "pando.hasTls" . }}
        - name: tls
          secret:
            secretName: {{ $console.tlsSecret | default (include "pando.tlsSecret" .) | quote }}
            defaultMode: 0440
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  type: ClusterIP
  selector: {{- include "pando.consoleLabels" . | nindent 4 }}
  ports:
    - name: console
      port: 7409
      targetPort: console
      appProtocol: {{ include "pando.hasTls" . | empty | ternary "http" "https" }}
{{- if ($console.ingress).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
  {{- with $console.ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $console.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with $console.ingress.tlsSecret }}
  tls:
    - secretName: {{ . | quote }}
      hosts: {{- toYaml $console.hosts | nindent 8 }}
  {{- end }}
  rules:
    {{- range $console.hosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port:
                  name: console
    {{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pando.consoleLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- with $console.clients }}
  ingress:
    - from: {{- toYaml . | nindent 8 }}
      ports:
        - port: console
  {{- end }}
{{- end }}
{{- end }}
